/** Check, then stop: what a controller asks before it ends a working pod whose successor does not run yet. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isSuccessorFault, type SuccessorWait } from "#api/rules/successor-wait.ts";
import type { LastingEvents } from "./lasting-events.ts";
import type { Replacement } from "./replacement.ts";

/** How often a wait is checked again. No watch tells when admission would take a pod. */
export const successorRecheckMs = 10_000;

/** The old pods that must stay, each with the reason. */
export type SuccessorWaits = ReadonlyMap<Pod, SuccessorWait>;

export interface SuccessorChecks {
  /** Checks that admission and a board take each successor, and that its Secrets, ConfigMaps and claims exist. */
  findRefusals(
    workload: DaemonSet | Deployment | StatefulSet,
    replacements: readonly Replacement[],
    signal: AbortSignal,
  ): Promise<SuccessorWaits>;
  /** Like `findRefusals`, and has the boards fetch the images. `pods` are all pods of the workload. */
  prepare(
    workload: Deployment | StatefulSet,
    pods: readonly Pod[],
    replacements: readonly Replacement[],
    signal: AbortSignal,
  ): Promise<SuccessorWaits>;
}

/**
 * Returns the wait that the workload's status shows, and records an event if it is a fault. `othersGoOn`: other boards
 * can take the version, so an undo is no remedy.
 */
export function reportSuccessorWait(
  workload: ApiObject,
  waits: ReadonlyMap<unknown, SuccessorWait> | undefined,
  events: LastingEvents,
  othersGoOn = false,
): SuccessorWait | undefined {
  const all = Array.from(waits?.values() ?? []).sort((one, other) => one.message.localeCompare(other.message));
  const fault = all.find(isSuccessorFault);
  const { name, namespace } = workload.metadata;
  const undo = `bramble rollout undo -n ${namespace} ${workload.kind.toLowerCase()}/${name}`;
  const advice = othersGoOn ? "The update goes on with the other boards." : `To give up the change: ${undo}`;
  const message = fault && `The old pod keeps running, because ${fault.message}. ${advice}`;
  events.report(workload, { type: "Warning", reason: "SuccessorNotReady" }, message);
  return fault ?? all[0];
}
