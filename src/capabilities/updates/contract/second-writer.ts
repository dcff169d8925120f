/** Finds workloads whose strategy would start a new pod on data that the old pod still writes. Pure. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { hasExclusiveData, hasSurge } from "#api/rules/one-writer.ts";
import type { Workload } from "#api/rules/workload-template.ts";

/** Whether the workload's own strategy would let two versions write the same data. */
export function overlapsWriters(workload: Workload): workload is Deployment | DaemonSet {
  // A StatefulSet replaces a pod after its end, and a CronJob's new template starts no pod.
  if (workload.kind !== "Deployment" && workload.kind !== "DaemonSet") return false;
  return hasExclusiveData(workload) && overlapsPods(workload);
}

function overlapsPods(workload: Deployment | DaemonSet): boolean {
  // Even without a surge, a Deployment creates the new pod while the old one is shutting down.
  return workload.kind === "Deployment" ? workload.spec.strategy.type !== "Recreate" : hasSurge(workload);
}
