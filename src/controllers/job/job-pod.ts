/** Reads the state of one pod as far as it matters to its Job. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";
import { ownValue } from "#lib/own-value.ts";

/** The finalizer that keeps a pod until the Job's status has counted it. */
export const trackingFinalizer = "batch.kubernetes.io/job-tracking";
export const completionIndexKey = "batch.kubernetes.io/job-completion-index";
export const indexFailuresKey = "batch.kubernetes.io/job-index-failure-count";
export const indexIgnoredFailuresKey = "batch.kubernetes.io/job-index-ignored-failure-count";

export function hasTrackingFinalizer({ metadata }: Pod): boolean {
  return metadata.finalizers?.includes(trackingFinalizer) === true;
}

/**
 * Whether the pod is being deleted and its containers may still run. Once its grace period is 0, only finalizers keep
 * it.
 */
export function isEnding(pod: Pod): boolean {
  return isTerminating(pod) && !isPodFinished(pod) && (pod.metadata.deletionGracePeriodSeconds ?? 0) > 0;
}

/** Whether a failed pod is replaced only after it has ended, and not as soon as it is being deleted. */
export function replacesEndedPodsOnly({ spec }: Job): boolean {
  return spec.podReplacementPolicy === "Failed" || spec.podFailurePolicy !== undefined;
}

/** Whether the pod counts as failed. A deleted pod does too, because a pod on a lost board never reports its end. */
export function hasFailed(job: Job, pod: Pod): boolean {
  if (isPodFinished(pod)) return pod.status.phase === "Failed";
  return isTerminating(pod) && !(replacesEndedPodsOnly(job) && isEnding(pod));
}

/** Returns the pod's completion index; undefined if it has none, or if the index is not below `completions`. */
export function completionIndexOf({ spec }: Job, pod: Pod): number | undefined {
  const index = readCountAnnotation(pod, completionIndexKey);
  return index !== undefined && index < (spec.completions ?? 0) ? index : undefined;
}

export function isIndexed({ spec }: Job): boolean {
  return spec.completionMode === "Indexed";
}

/** Returns how many earlier pods with the same completion index have failed. */
export function earlierFailures(pod: Pod): { readonly counted: number; readonly ignored: number } {
  return {
    counted: readCountAnnotation(pod, indexFailuresKey) ?? 0,
    ignored: readCountAnnotation(pod, indexIgnoredFailuresKey) ?? 0,
  };
}

function readCountAnnotation({ metadata }: Pod, annotation: string): number | undefined {
  const text = ownValue(metadata.annotations, annotation) ?? "";
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

/**
 * When the pod ended. Limited to the time between its creation and `nowMs`, because its board's clock may be wrong.
 * Dates from the future are left out: a back-off that counted from them would never end.
 */
export function endedAtMs({ metadata, status }: Pod, nowMs: number): number {
  const ends = (status.containerStatuses ?? []).map(({ state }) => parseTime(state.terminated?.finishedAt ?? "") ?? 0);
  const deletedMs = parseTime(metadata.deletionTimestamp ?? "") ?? 0;
  const endMs = Math.max(0, ...ends) || deletedMs - (metadata.deletionGracePeriodSeconds ?? 0) * 1000;
  const datesMs = [endMs, parseTime(metadata.creationTimestamp ?? "") ?? 0];
  return Math.min(nowMs, Math.max(0, ...datesMs.filter((ms) => !isFromFuture(ms, nowMs))));
}
