/** Counts a Job's pods: those in its status, and those that the status does not contain yet. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { applyPodFailurePolicy } from "./failure-policy.ts";
import { countIndexes, hasIndex, type IndexSet, indexSetOf, noIndexes, parseIndexSet, union } from "./index-set.ts";
import { completionIndexOf, earlierFailures, hasFailed, hasTrackingFinalizer, isEnding, isIndexed } from "./job-pod.ts";

export interface JobSnapshot {
  readonly job: Job;
  /** Pods that the Job controls. */
  readonly pods: readonly Pod[];
  /** Boards that are not Ready. The Job does not wait for pods that still run there. */
  readonly boardsAway: ReadonlySet<string>;
  /** How long the Job has been active since its `startTime`. */
  readonly activeMs: number;
  /** How much longer to wait because the API refused the last pod. */
  readonly refusedWaitMs: number;
  readonly nowMs: number;
}

export interface Tally extends JobSnapshot {
  readonly active: readonly Pod[];
  readonly ending: readonly Pod[];
  /** The pods that still have the tracking finalizer, which stays until the status has counted them. */
  readonly tracked: readonly Pod[];
  readonly succeeded: number;
  readonly failed: number;
  readonly succeededIndexes: IndexSet;
  readonly failedIndexes: IndexSet;
}

export function countJobPods(snapshot: JobSnapshot): Tally {
  const { job, pods } = snapshot;
  const { status, spec } = job;
  const tracked = pods.filter(hasTrackingFinalizer);
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const known = new Set([...succeeded, ...failed]);
  const uncounted = tracked.filter((pod) => !known.has(pod.metadata.uid ?? "") && isCountable(job, pod));
  const newSuccesses = uncounted.filter((pod) => pod.status.phase === "Succeeded");
  const newFailures = uncounted.filter((pod) => hasFailed(job, pod) && applyPodFailurePolicy(job, pod).isCounted);

  const end = spec.completions ?? 0;
  const indexesOf = (some: readonly Pod[]) => indexSetOf(some.flatMap((pod) => completionIndexOf(job, pod) ?? []));
  const succeededIndexes = isIndexed(job)
    ? union(parseIndexSet(status.completedIndexes ?? "", end), indexesOf(newSuccesses))
    : noIndexes;
  const failedIndexes =
    spec.backoffLimitPerIndex === undefined
      ? noIndexes
      : union(parseIndexSet(status.failedIndexes ?? "", end), indexesOf(tracked.filter((pod) => failsIndex(job, pod))));
  return {
    ...snapshot,
    active: pods.filter(isPodActive),
    ending: pods.filter(isEnding),
    tracked,
    succeeded: isIndexed(job)
      ? countIndexes(succeededIndexes)
      : (status.succeeded ?? 0) + succeeded.length + newSuccesses.length,
    failed: (status.failed ?? 0) + failed.length + newFailures.length,
    succeededIndexes,
    failedIndexes,
  };
}

/** Whether the pod counts for the Job. In an indexed Job, it needs a valid completion index. */
export function isCountable(job: Job, pod: Pod): boolean {
  return !isIndexed(job) || completionIndexOf(job, pod) !== undefined;
}

function failsIndex(job: Job, pod: Pod): boolean {
  if (!hasFailed(job, pod)) return false;
  const { isCounted, failsIndex } = applyPodFailurePolicy(job, pod);
  return failsIndex || (isCounted && earlierFailures(pod).counted >= (job.spec.backoffLimitPerIndex ?? 0));
}

/**
 * Returns the last failed pod of each index that must be retried. The pod is kept until its replacement exists, which
 * inherits its failure count.
 */
export function podsToReplace({ job, active, tracked, succeededIndexes, failedIndexes }: Tally): Map<number, Pod> {
  const last = new Map<number, Pod>();
  if (job.spec.backoffLimitPerIndex === undefined) return last;
  const running = new Set(active.map((pod) => completionIndexOf(job, pod)));
  const failuresBefore = (pod: Pod) => earlierFailures(pod).counted + earlierFailures(pod).ignored;
  for (const pod of tracked) {
    const index = completionIndexOf(job, pod);
    if (index === undefined || !hasFailed(job, pod) || running.has(index)) continue;
    if (hasIndex(succeededIndexes, index) || hasIndex(failedIndexes, index)) continue;
    const other = last.get(index);
    if (other === undefined || failuresBefore(pod) > failuresBefore(other)) last.set(index, pod);
  }
  return last;
}
