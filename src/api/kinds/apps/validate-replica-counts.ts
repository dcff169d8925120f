/** Validates the replica counts in the status of a workload. */
import type { Cause } from "../../validation/cause.ts";
import { validateAtMost } from "../../validation/checks.ts";
import { validateNonnegative } from "../../validation/share.ts";

type Counts = {
  readonly [name in "replicas" | "readyReplicas" | "availableReplicas" | "updatedReplicas"]?: number | undefined;
};

export function validateReplicaCounts(status: Counts): Cause[] {
  return [
    ...validateNonnegative(status.replicas, "status.replicas"),
    ...(["readyReplicas", "availableReplicas", "updatedReplicas"] as const).flatMap((name) => [
      ...validateNonnegative(status[name], `status.${name}`),
      ...validateAtMost(status[name], status.replicas ?? 0, "status.replicas", `status.${name}`),
    ]),
  ];
}
