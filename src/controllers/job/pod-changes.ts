/** Decides which pods an active Job creates and deletes. */
import type { Pod } from "#api/kinds/pod.ts";
import { sortForDeletion } from "../replica-set/deletion-order.ts";
import { firstMissingIndexes, indexSetOf, union } from "./index-set.ts";
import { completionIndexOf, hasTrackingFinalizer, isIndexed, replacesEndedPodsOnly } from "./job-pod.ts";
import { indexWaitMs, replacementWaitMs } from "./pod-backoff.ts";
import type { NewPod } from "./pod-for-job.ts";
import { podsToReplace, type Tally } from "./tally.ts";

/** The maximum number of pods created in one step, as in Kubernetes, so that other Jobs are not starved. */
const newPodsMax = 500;

export interface PodChanges {
  /** Pods to delete that do not count as failed. */
  readonly unneeded: readonly Pod[];
  readonly create: readonly NewPod[];
  /** Time until further pods may be created. */
  readonly waitMs: number | undefined;
}

const none: PodChanges = { unneeded: [], create: [], waitMs: undefined };

export function planPodChanges(tally: Tally): PodChanges {
  const { active, ending } = tally;
  const wanted = wantedActivePods(tally);
  const unneeded = findUnneededPods(tally, wanted);
  if (unneeded.length > 0) return { ...none, unneeded };
  const taken = active.length + (replacesEndedPodsOnly(tally.job) ? ending.length : 0);
  const missing = Math.min(newPodsMax, wanted - taken);
  if (missing <= 0) return none;
  const create = isIndexed(tally.job) ? missingIndexes(tally, missing) : Array.from({ length: missing }, () => ({}));
  return create.length === 0 ? none : applyBackoff(tally, create);
}

function wantedActivePods({ job, active, succeeded }: Tally): number {
  const { suspend, parallelism = 1, completions } = job.spec;
  if (suspend === true) return 0;
  // Without completions, the first success means that the work is done, and running pods may finish.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism;
  return Math.max(0, Math.min(parallelism, completions - succeeded));
}

/** Returns the pods to delete: those with an invalid or duplicate index or no finalizer, and those beyond `wanted`. */
function findUnneededPods({ job, active, boardsAway, nowMs }: Tally, wanted: number): readonly Pod[] {
  const inOrder = sortForDeletion(active, { away: boardsAway, siblings: new Map() }, nowMs);
  const seen = new Set<number>();
  const needed = inOrder.toReversed().filter((pod) => {
    const index = completionIndexOf(job, pod);
    if (!hasTrackingFinalizer(pod) || (isIndexed(job) && (index === undefined || seen.has(index)))) return false;
    if (index !== undefined) seen.add(index);
    return true;
  });
  const kept = new Set(needed.slice(0, wanted));
  return inOrder.filter((pod) => !kept.has(pod));
}

function missingIndexes(tally: Tally, count: number): NewPod[] {
  const { job, active, ending, succeededIndexes, failedIndexes } = tally;
  const busy = replacesEndedPodsOnly(job) ? [...active, ...ending] : active;
  const taken = union(
    succeededIndexes,
    failedIndexes,
    indexSetOf(busy.flatMap((pod) => completionIndexOf(job, pod) ?? [])),
  );
  const replaced = podsToReplace(tally);
  return firstMissingIndexes(taken, count, job.spec.completions ?? 0).map((index) => {
    const replaces = replaced.get(index);
    return replaces === undefined ? { index } : { index, replaces };
  });
}

/** Keeps only the new pods whose back-off has ended. With `backoffLimitPerIndex`, each index has its own back-off. */
function applyBackoff(tally: Tally, create: readonly NewPod[]): PodChanges {
  const { job, refusedWaitMs, nowMs } = tally;
  const sharedMs = job.spec.backoffLimitPerIndex === undefined ? replacementWaitMs(tally) : 0;
  const waits = create.map(({ replaces }) => Math.max(refusedWaitMs, sharedMs, indexWaitMs(replaces, nowMs)));
  const due = create.filter((_, at) => waits[at] === 0);
  return due.length > 0 ? { ...none, create: due } : { ...none, waitMs: Math.min(...waits) };
}
