/** Computes a Job's status, and which pods lose their finalizer because the status has counted them. */
import type { Job, JobStatus } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Ending } from "./ending.ts";
import { applyPodFailurePolicy } from "./failure-policy.ts";
import { countIndexes, formatIndexSet, hasIndex, parseIndexSet } from "./index-set.ts";
import { completionIndexOf, hasFailed, isIndexed } from "./job-pod.ts";
import { isCountable, podsToReplace, type Tally } from "./tally.ts";

/** The maximum number of uids in `uncountedTerminatedPods`, as in Kubernetes. They take less than 20 KB. */
const uncountedMax = 500;

type Conditions = NonNullable<JobStatus["conditions"]>;

/** The finished pods that still have the tracking finalizer, grouped by how they count for the Job. */
export interface EndedPods {
  readonly succeeded: readonly Pod[];
  readonly failed: readonly Pod[];
  /** Pods that count neither as succeeded nor as failed. */
  readonly others: readonly Pod[];
}

export function classifyEndedPods(tally: Tally, ending: Ending | undefined): EndedPods {
  const { job, tracked } = tally;
  const kept = new Set(ending === undefined ? podsToReplace(tally).values() : []);
  const isOver = (pod: Pod) => ending !== undefined || pod.status.phase === "Succeeded" || hasFailed(job, pod);
  const groups = Map.groupBy(
    tracked.filter((pod) => isOver(pod) && !kept.has(pod)),
    (pod) => (isCountable(job, pod) ? classifyEndedPod(job, pod, ending) : "others"),
  );
  return {
    succeeded: groups.get("succeeded") ?? [],
    failed: groups.get("failed") ?? [],
    others: groups.get("others") ?? [],
  };
}

function classifyEndedPod(job: Job, pod: Pod, ending: Ending | undefined): keyof EndedPods {
  if (job.status.uncountedTerminatedPods?.failed?.includes(pod.metadata.uid ?? "") === true) return "failed";
  if (pod.status.phase === "Succeeded") return "succeeded";
  // After a success, pods that were no longer needed do not count as failed.
  if (ending?.type === "SuccessCriteriaMet" && isTerminating(pod)) return "others";
  return applyPodFailurePolicy(job, pod).isCounted ? "failed" : "others";
}

/** The ended pods that the written status has counted. */
export function podsCountedInStatus(job: Job, { succeeded, failed, others }: EndedPods): readonly Pod[] {
  const uncounted = job.status.uncountedTerminatedPods;
  const isNamed = (uids: readonly string[] | undefined, pod: Pod) => uids?.includes(pod.metadata.uid ?? "") === true;
  const completed = parseIndexSet(job.status.completedIndexes ?? "", job.spec.completions ?? 0);
  return [
    ...succeeded.filter((pod) =>
      isIndexed(job) ? hasIndex(completed, completionIndexOf(job, pod) ?? -1) : isNamed(uncounted?.succeeded, pod),
    ),
    ...failed.filter((pod) => isNamed(uncounted?.failed, pod)),
    ...others,
  ];
}

/**
 * Computes the Job's next status. A finished pod is first listed in `uncountedTerminatedPods`, then loses its
 * finalizer, and only then is counted. So a change of leader never counts a pod twice or misses one.
 */
export function nextStatus(tally: Tally, ending: Ending | undefined, ended: EndedPods): JobStatus {
  const { job, active, ending: leaving, succeededIndexes, failedIndexes, nowMs } = tally;
  const { spec, status } = job;
  const uncounted = updateUncountedPods(tally, ended);
  const now = formatTime(nowMs);
  const isResumed = spec.suspend !== true && findCondition(status.conditions, "Suspended")?.status === "True";
  const isSettled =
    tally.tracked.length === 0 &&
    uncounted.succeeded.length + uncounted.failed.length === 0 &&
    leaving.every(({ spec: { nodeName = "" } }) => tally.boardsAway.has(nodeName));
  const isOver = ending !== undefined && isSettled;
  // Pods are created before the status is written, so a resumed Job may end before its status shows the resumption.
  const known = ending === undefined || isResumed ? updateSuspendedCondition(job, now) : (status.conditions ?? []);
  const conditions = ending === undefined ? known : endConditions(known, ending, isOver, now);
  const startTime = spec.suspend === true ? status.startTime : isResumed ? now : (status.startTime ?? now);
  const succeeded = isIndexed(job) ? countIndexes(succeededIndexes) : uncounted.countedSucceeded;
  const completedIndexes = formatIndexSet(succeededIndexes);
  return {
    ...(conditions.length > 0 && { conditions }),
    ...(startTime !== undefined && { startTime }),
    ...(isOver && ending.type === "SuccessCriteriaMet" && { completionTime: now }),
    ...(active.length > 0 && { active: active.length }),
    ...(succeeded > 0 && { succeeded }),
    ...(uncounted.countedFailed > 0 && { failed: uncounted.countedFailed }),
    ...(completedIndexes !== "" && { completedIndexes }),
    ...(spec.backoffLimitPerIndex !== undefined && { failedIndexes: formatIndexSet(failedIndexes) }),
    ready: active.filter(isPodReady).length,
    terminating: isOver ? 0 : leaving.length,
    uncountedTerminatedPods: {
      ...(uncounted.succeeded.length > 0 && { succeeded: uncounted.succeeded }),
      ...(uncounted.failed.length > 0 && { failed: uncounted.failed }),
    },
  };
}

function updateUncountedPods({ job, tracked }: Tally, ended: EndedPods) {
  const { uncountedTerminatedPods: named = {}, succeeded = 0, failed = 0 } = job.status;
  const withFinalizer = new Set(tracked.map(({ metadata }) => metadata.uid));
  const stillNamed = (uids: readonly string[] = []) => uids.filter((uid) => withFinalizer.has(uid));
  const succeededBefore = stillNamed(named.succeeded);
  const failedBefore = stillNamed(named.failed);
  const spare = uncountedMax - succeededBefore.length - failedBefore.length;
  const added = (pods: readonly Pod[], before: readonly string[], max: number) =>
    pods
      .map(({ metadata }) => metadata.uid ?? "")
      .filter((uid) => !before.includes(uid))
      .slice(0, Math.max(0, max));
  // An indexed Job counts its successes in `completedIndexes`, so it needs no uids for them.
  const newSuccesses = isIndexed(job) ? [] : added(ended.succeeded, succeededBefore, spare);
  const newFailures = added(ended.failed, failedBefore, spare - newSuccesses.length);
  return {
    succeeded: [...succeededBefore, ...newSuccesses],
    failed: [...failedBefore, ...newFailures],
    countedSucceeded: succeeded + (named.succeeded?.length ?? 0) - succeededBefore.length,
    countedFailed: failed + (named.failed?.length ?? 0) - failedBefore.length,
  };
}

function updateSuspendedCondition({ spec, status }: Job, now: string): Conditions {
  const known = status.conditions ?? [];
  const before = findCondition(known, "Suspended")?.status === "True";
  if (before === (spec.suspend === true)) return known;
  return spec.suspend === true
    ? withCondition(known, buildCondition("Suspended", "True", "JobSuspended", "Job suspended", now), now)
    : withCondition(known, buildCondition("Suspended", "False", "JobResumed", "Job resumed", now), now);
}

function endConditions(known: Conditions, ending: Ending, isOver: boolean, now: string): Conditions {
  const { type, reason, message } = ending;
  const decided =
    findCondition(known, type)?.status === "True"
      ? known
      : withCondition(known, buildCondition(type, "True", reason, message, now), now);
  if (!isOver) return decided;
  const final = type === "FailureTarget" ? "Failed" : "Complete";
  return withCondition(decided, buildCondition(final, "True", reason, message, now), now);
}

function buildCondition(type: string, status: "True" | "False", reason: string, message: string, now: string) {
  return { type, status, reason, message, lastProbeTime: now };
}
