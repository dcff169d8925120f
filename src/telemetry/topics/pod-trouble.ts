import type { Pod } from "#api/kinds/pod.ts";
import { failureReasons } from "#api/rules/pod-health.ts";

/** Returns the waiting reason of the pod's first failing container, or undefined if none is failing. */
export function findFailureReason({ status }: Pod): string | undefined {
  for (const { state } of [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]) {
    const reason = state.waiting?.reason;
    if (reason !== undefined && failureReasons.has(reason)) return reason;
  }
  return undefined;
}

export function isFailing(pod: Pod): boolean {
  return pod.status.phase === "Failed" || findFailureReason(pod) !== undefined;
}
