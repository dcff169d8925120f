/** Reads a workload with the policies that it could follow. */
import { listObjects } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { readWorkload } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { rolloutPolicyName } from "../../contract/annotations.ts";
import { resolvePolicy } from "../../contract/gradual-policy.ts";
import type { RolloutPolicy, RolloutStage } from "../../contract/rollout-policy.ts";

export interface Staging {
  readonly workload: PlainObject;
  /** The stored policies. Empty if the user may not list them. */
  readonly policies: readonly RolloutPolicy[];
  /** The name of the workload's policy, if it has one. */
  readonly policyName: string | undefined;
  /** The stages of that policy, as far as they are known. */
  readonly stages: readonly RolloutStage[];
}

/** Throws `ApiError`. */
export async function readStaging(api: KubeApi, place: ObjectPlace): Promise<Staging> {
  const listed: Promise<readonly unknown[]> = listObjects(api.send, { resource: "rolloutpolicies" });
  const [workload, items = []] = await Promise.all([
    readWorkload(api, place),
    listed.catch(ignoreStatus(httpStatus.forbidden)),
  ]);
  // The server has checked them, and their schema is too large for a page.
  const policies = items as readonly RolloutPolicy[];
  const policyName = rolloutPolicyName(workload);
  const stored = policies.find(({ metadata }) => metadata.name === policyName);
  return { workload, policies, policyName, stages: resolvePolicy(policyName ?? "", stored)?.spec.stages ?? [] };
}
