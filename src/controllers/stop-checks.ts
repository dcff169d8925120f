/** What a controller asks before an update stops running pods, whose containers may say "not now". */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { SuccessorWaits } from "./successors.ts";

export type UpdatedWorkload = DaemonSet | Deployment | StatefulSet;

export interface PlannedStops {
  /** All pods of the workload. */
  readonly pods: readonly Pod[];
  /** The pods that the update could stop now. */
  readonly due: readonly Pod[];
  /** Whether the update stops this due pod if all of `staying` must stay. By default it stops each. */
  readonly isChosen?: (pod: Pod, staying: ReadonlySet<Pod>) => boolean;
}

export interface StopChecks {
  /** Returns the due pods that must stay, and the deleted ones that still run. The caller may stop the chosen ones. */
  ask(workload: UpdatedWorkload, stops: PlannedStops, signal: AbortSignal): Promise<SuccessorWaits>;
  /** Negative for a pod that was chosen, and positive for one that must stay. */
  rankForDeletion(pod: Pod): number;
}
