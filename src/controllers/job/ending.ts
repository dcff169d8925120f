/** Decides whether a Job has ended, and why. The order, reasons and messages are those of Kubernetes. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { applyPodFailurePolicy } from "./failure-policy.ts";
import { countIndexes } from "./index-set.ts";
import { hasFailed } from "./job-pod.ts";
import { findSatisfiedSuccessRule } from "./success-policy.ts";
import type { Tally } from "./tally.ts";

/** The Job's result, as an interim condition. `Complete` or `Failed` follows when all pods have ended and are counted. */
export interface Ending {
  readonly type: "SuccessCriteriaMet" | "FailureTarget";
  readonly reason: string;
  readonly message: string;
}

/** Whether the Job has finally ended, so that its status no longer changes. */
export function isJobFinished({ status }: Job): boolean {
  return isConditionTrue(status.conditions, "Complete") || isConditionTrue(status.conditions, "Failed");
}

export function decideJobEnding(tally: Tally): Ending | undefined {
  return readRecordedEnding(tally.job) ?? findJobFailure(tally) ?? findJobSuccess(tally);
}

/** Returns the result that the Job's conditions already record. A recorded result never changes. */
function readRecordedEnding({ status }: Job): Ending | undefined {
  for (const type of ["SuccessCriteriaMet", "FailureTarget"] as const) {
    const condition = findCondition(status.conditions, type);
    if (condition?.status === "True") return { type, reason: condition.reason ?? "", message: condition.message ?? "" };
  }
  return undefined;
}

function findJobFailure(tally: Tally): Ending | undefined {
  const { job, pods, failed, failedIndexes, succeeded, activeMs } = tally;
  const { backoffLimit = 0, maxFailedIndexes, completions = 0 } = job.spec;
  const target = (reason: string, message: string): Ending => ({ type: "FailureTarget", reason, message });
  for (const pod of pods) {
    const why = hasFailed(job, pod) ? applyPodFailurePolicy(job, pod).failsJob : undefined;
    if (why !== undefined) return target("PodFailurePolicy", why);
  }
  if (failed > backoffLimit || exceedsRestartLimit(job, pods))
    return target("BackoffLimitExceeded", "Job has reached the specified backoff limit");
  if (msUntilDeadline(job, activeMs) === 0)
    return target("DeadlineExceeded", "Job was active longer than specified deadline");
  const failedCount = countIndexes(failedIndexes);
  if (maxFailedIndexes !== undefined && failedCount > maxFailedIndexes)
    return target("MaxFailedIndexesExceeded", "Job has exceeded the specified maximal number of failed indexes");
  if (failedCount > 0 && failedCount + succeeded >= completions)
    return target("FailedIndexes", "Job has failed indexes");
  return undefined;
}

/** How much longer the Job may be active; undefined if there is no limit, or while the Job is suspended. */
export function msUntilDeadline({ spec, status }: Job, activeMs: number): number | undefined {
  if (spec.activeDeadlineSeconds === undefined || spec.suspend === true) return undefined;
  // A Job that is just being resumed gets its full time again. Its `startTime` is reset only by the next status write.
  const isResumed = isConditionTrue(status.conditions, "Suspended");
  return Math.max(0, spec.activeDeadlineSeconds * 1000 - (isResumed ? 0 : activeMs));
}

/** Whether container restarts have reached `backoffLimit`, with `OnFailure` only. Board reboots do not count. */
function exceedsRestartLimit({ spec }: Job, pods: readonly Pod[]): boolean {
  if (spec.template.spec.restartPolicy !== "OnFailure") return false;
  const restarts = pods
    .filter((pod) => !isPodFinished(pod))
    .flatMap((pod) => [
      -boardRestartsOf(pod),
      ...[...(pod.status.initContainerStatuses ?? []), ...(pod.status.containerStatuses ?? [])].map(
        ({ restartCount }) => restartCount,
      ),
    ])
    .reduce((sum, count) => sum + count, 0);
  return restarts > 0 && restarts >= (spec.backoffLimit ?? 0);
}

function findJobSuccess({ job, active, succeeded, succeededIndexes }: Tally): Ending | undefined {
  const rule = findSatisfiedSuccessRule(job, succeededIndexes);
  if (rule !== undefined)
    return { type: "SuccessCriteriaMet", reason: "SuccessPolicy", message: `Matched rules at index ${rule}` };
  // A Job without completions has succeeded when one pod has succeeded and all others have ended.
  if (active.length > 0 || succeeded < (job.spec.completions ?? 1)) return undefined;
  return {
    type: "SuccessCriteriaMet",
    reason: "CompletionsReached",
    message: "Reached expected number of succeeded pods",
  };
}
