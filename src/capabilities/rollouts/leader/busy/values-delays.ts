/** Lets a busy pod pass its turn on in a restart for changed values. */
import type { Pod } from "#api/kinds/pod.ts";
import { restartingAnnotation } from "#api/rules/changed-values.ts";
import type { UpdatedWorkload } from "#controllers/stop-checks.ts";
import { explainBusyPod, hasPassedTurn, withoutStop } from "../../contract/busy/stop-request.ts";
import type { BusyPods } from "./busy-pods.ts";

/** A deleted pod that its board keeps running is not restarting yet. Its DaemonSet's controller gives it another turn. */
export function asWaitingForTurn(pod: Pod): Pod {
  if (!hasPassedTurn(pod)) return pod;
  const kept = withoutStop(pod);
  const { [restartingAnnotation]: _, ...annotations } = kept.metadata.annotations ?? {};
  return { ...kept, metadata: { ...kept.metadata, annotations } };
}

/** Returns why each busy pod is not restarted now, by its uid. */
export function listBusyDelays(
  workload: UpdatedWorkload,
  pods: readonly Pod[],
  busyPods: BusyPods,
): ReadonlyMap<string, string> {
  const busy = pods.filter((pod) => hasPassedTurn(pod) || (explainBusyPod(pod) && busyPods.hasSay(workload, pod)));
  return new Map(
    busy.map((pod) => [
      pod.metadata.uid ?? "",
      `${pod.metadata.name} is busy: ${explainBusyPod(pod) ?? "it has passed its turn"}`,
    ]),
  );
}
