/** Computes a CronJob's status from its Jobs. The times in the status remain after the Jobs are deleted. */
import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import type { EventDetails } from "#client/event-recorder.ts";
import { isFromFuture } from "#lib/dates.ts";
import { hasFailed, hasSucceeded, isActive, scheduledTimeMs } from "./owned-jobs.ts";

/** After the clock went back by up to this, no time runs twice. After a larger step, the schedule goes on at once. */
const aheadMsMax = 3 * 3_600_000;

export function nextStatus({ status }: CronJob, jobs: readonly Job[], nowMs: number | undefined): CronJob["status"] {
  const active = jobs
    .filter((job) => isActive(job) && scheduledTimeMs(job) !== undefined)
    .toSorted((one, other) => (scheduledTimeMs(one) ?? 0) - (scheduledTimeMs(other) ?? 0))
    .map(({ apiVersion, kind, metadata: { name, namespace, uid } }) => ({ apiVersion, kind, name, namespace, uid }));
  const scheduled = latestPlausibleTime(status.lastScheduleTime, jobs.map(scheduledTimeMs), nowMs);
  const ends = jobs.filter(hasSucceeded).map((job) => parseTime(job.status.completionTime ?? ""));
  const successful = latestPlausibleTime(status.lastSuccessfulTime, ends, nowMs);
  return {
    ...(active.length > 0 && { active }),
    ...(scheduled !== undefined && { lastScheduleTime: scheduled }),
    ...(successful !== undefined && { lastSuccessfulTime: successful }),
  };
}

/** Returns the latest time. Ignores times far in the future, which would stop all Jobs until then. */
function latestPlausibleTime(
  known: string | undefined,
  times: readonly (number | undefined)[],
  nowMs: number | undefined,
): string | undefined {
  // A Job from the future must not stop the schedule when its time comes near.
  const past = times.filter((ms) => nowMs === undefined || !isFromFuture(ms ?? 0, nowMs));
  const all = [parseTime(known ?? ""), ...past].filter((ms) => ms !== undefined);
  if (all.length === 0) return undefined;
  const likely = all.filter((ms) => nowMs === undefined || ms <= nowMs + aheadMsMax);
  return formatTime(likely.length === 0 ? (nowMs ?? 0) : Math.max(...likely));
}

/** Events about the Jobs that the status lists as active and that have ended or are missing. */
export function eventsForEndedJobs({ status }: CronJob, jobs: readonly Job[]): readonly EventDetails[] {
  return (status.active ?? []).flatMap(({ name = "", uid }): EventDetails[] => {
    const job = jobs.find(({ metadata }) => metadata.uid === uid);
    if (job === undefined)
      return [{ type: "Normal", reason: "MissingJob", message: `Active job went missing: ${name}` }];
    if (!hasSucceeded(job) && !hasFailed(job)) return [];
    const condition = hasSucceeded(job) ? "Complete" : "Failed";
    return [
      { type: "Normal", reason: "SawCompletedJob", message: `Saw completed job: ${name}, condition: ${condition}` },
    ];
  });
}
