/** Whether the placement of a pod depends on other pods, and which changes of other pods may allow it. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { Change } from "#client/informer.ts";
import { sameJson } from "#lib/same-json.ts";

/** Whether the pod's placement depends on where other pods run. */
export function hasRulesAboutPods({ spec }: Pod): boolean {
  const { podAffinity, podAntiAffinity } = spec.affinity ?? {};
  return podAffinity !== undefined || podAntiAffinity !== undefined || spec.topologySpreadConstraints !== undefined;
}

/** Whether scheduling another pod can make this pod schedulable, through pod affinity or spread constraints. */
export function needsOtherPods({ spec }: Pod): boolean {
  return spec.affinity?.podAffinity !== undefined || spec.topologySpreadConstraints !== undefined;
}

export function hasRequiredAntiAffinity({ spec }: Pod): boolean {
  return spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution !== undefined;
}

/** Whether the change frees resources on a board, or removes a pod that others must avoid. */
export function freesSpace(change: Change<Pod>): boolean {
  if (change.type !== "updated") return change.type === "deleted";
  const { old, object } = change;
  const hasMoved = old.spec.nodeName !== undefined && old.spec.nodeName !== object.spec.nodeName;
  return hasMoved || hasNewLabels(change) || (isPodFinished(object) && !isPodFinished(old));
}

export function hasNewLabels({ old, object }: Extract<Change<Pod>, { type: "updated" }>): boolean {
  return !sameJson(old.metadata.labels ?? {}, object.metadata.labels ?? {});
}

/** Whether the pod was just bound or marked for deletion, which changes the counts of spread constraints. */
export function changesSpreadCounts(old: Pod, { metadata }: Pod): boolean {
  return old.spec.nodeName === undefined || old.metadata.deletionTimestamp !== metadata.deletionTimestamp;
}
