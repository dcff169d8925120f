/** The policy `gradual`, which works without an object of that name. */
import type { RolloutPolicy } from "./rollout-policy.ts";

export const gradualPolicyName = "gradual";

const gradualPolicy: RolloutPolicy = {
  apiVersion: "bramble.io/v1",
  kind: "RolloutPolicy",
  metadata: { name: gradualPolicyName },
  spec: {
    stages: [{ name: "first", count: 1 }, { name: "tenth", count: "10%" }, { name: "rest" }],
    maxUnavailable: "25%",
  },
};

/** Returns the policy that a name means. `stored` is the object of that name, which wins. */
export function resolvePolicy(name: string, stored: RolloutPolicy | undefined): RolloutPolicy | undefined {
  return stored ?? (name === gradualPolicyName ? gradualPolicy : undefined);
}
