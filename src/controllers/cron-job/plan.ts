/** Decides the next step of a CronJob. Pure: the same snapshot always yields the same step. */
import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import { parseTime } from "#api/meta/time.ts";
import { nextRunTime, pastRuns } from "#api/rules/cron-job/schedule-times.ts";
import type { EventDetails } from "#client/event-recorder.ts";
import { isFromFuture } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { isActive, jobsBeyondHistoryLimit, scheduledTimeMs } from "./owned-jobs.ts";
import { awaitDate, keepSkippedRuns, lastSkippedMs, withSkippedRuns } from "./skipped-runs.ts";
import { nextStatus } from "./status.ts";
import { findWaits, type RunFacts, type Waits } from "./waiting-runs.ts";

export interface CronJobSnapshot extends RunFacts {
  /** The fleet's time; undefined while it may be wrong. */
  readonly nowMs: number | undefined;
  /** For how long the controller has run. */
  readonly ranMs?: number;
}

/** An event to record, once for each scheduled time. */
export interface Notice extends EventDetails {
  readonly aboutMs?: number;
}

export type CronJobStep =
  | { readonly type: "record"; readonly status: CronJob["status"] }
  | { readonly type: "remove"; readonly jobs: readonly Job[] }
  /** Deletes `jobs`, which have never started, and then records the skipped runs. */
  | { readonly type: "skip"; readonly jobs: readonly Job[]; readonly status: CronJob["status"] }
  | { readonly type: "start"; readonly atMs: number; readonly notice: Notice | undefined }
  | { readonly type: "rest"; readonly recheckMs: number | undefined; readonly notice: Notice | undefined };

/** The longest time until the next reconcile, because timers do not react to changes of the wall clock. */
const recheckMsMax = 10_000;
/** A due run waits this long before it is skipped, because the one before may have been created only just now. */
const startWaitMsMax = 30_000;
/** Longer than a board waits for its time server, so that a usual boot writes no status and raises no alert. */
const dateWaitMsMax = 11 * 60_000;
/** A pile is deleted in parts, so that each is chosen from fresh facts. */
const pileJobsMax = 200;

export function planCronJob(snapshot: CronJobSnapshot): CronJobStep {
  const { cronJob, jobs, nowMs } = snapshot;
  const waits = findWaits(snapshot);
  // First of all: the status could not list thousands of Jobs.
  if (waits.pile.length > 0) return planPileRemoval(cronJob, waits);
  const hindrance = cronJob.spec.suspend ? undefined : waits.hindrance;
  const skipped = isStoppedByDate(snapshot) ? awaitDate(cronJob.status) : keepSkippedRuns(cronJob.status, hindrance);
  const status = { ...nextStatus(cronJob, jobs, nowMs), ...skipped };
  if (!sameJson(status, cronJob.status)) return { type: "record", status };
  const surplus = jobsBeyondHistoryLimit(cronJob, jobs, nowMs);
  if (surplus.length > 0) return { type: "remove", jobs: surplus };
  if (cronJob.spec.suspend || cronJob.metadata.deletionTimestamp !== undefined) return waitStep(undefined);
  if (nowMs === undefined)
    return waitStep(
      recheckMsMax,
      warningEvent(
        "ClockNotSet",
        "no Job is started while the clock may be wrong; connect the boards to a time server, or set the clock with date -s",
      ),
    );
  return planStart(snapshot, waits, nowMs);
}

function isStoppedByDate({ cronJob: { spec, status }, nowMs, ranMs = 0 }: CronJobSnapshot): boolean {
  if (nowMs !== undefined || spec.suspend) return false;
  return ranMs >= dateWaitMsMax || status.skippedRuns?.awaits === "Date";
}

function planPileRemoval(
  { status }: CronJob,
  { pile, hindrance = { because: "an earlier run has not started", awaits: "Start" } }: Waits,
): CronJobStep {
  const jobs = pile.slice(-pileJobsMax);
  const uids = new Set(jobs.map(({ metadata }) => metadata.uid));
  const active = status.active?.filter(({ uid }) => !uids.has(uid)) ?? [];
  const lastMs = Math.max(...jobs.map((job) => scheduledTimeMs(job) ?? 0));
  return { type: "skip", jobs, status: withSkippedRuns({ ...status, active }, jobs.length, lastMs, hindrance) };
}

function planStart({ cronJob, jobs }: CronJobSnapshot, waits: Waits, nowMs: number): CronJobStep {
  const { schedule: text, timeZone = "UTC", startingDeadlineSeconds, concurrencyPolicy } = cronJob.spec;
  const schedule = parseCronSchedule(text);
  if (typeof schedule === "string")
    return waitStep(
      undefined,
      warningEvent("UnparseableSchedule", `unparseable schedule: ${JSON.stringify(text)} : ${schedule}`),
    );
  const nextMs = nextRunTime(schedule, timeZone, nowMs);
  if (nextMs === undefined)
    return waitStep(
      undefined,
      warningEvent("InvalidSchedule", `invalid schedule: ${text} : it matches no date; correct spec.schedule`),
    );
  const untilNext = (notice?: Notice) => waitStep(Math.min(recheckMsMax, nextMs - nowMs), notice);

  const { lastScheduleTime } = cronJob.status;
  const scheduledMs = parseTime(lastScheduleTime ?? "") ?? findBeginningMs(cronJob, nowMs);
  const lastMs = Math.max(scheduledMs, lastSkippedMs(cronJob.status, nowMs));
  const openMs = startingDeadlineSeconds === undefined ? lastMs : nowMs - startingDeadlineSeconds * 1000;
  const { latestMs, areMany } = pastRuns(schedule, timeZone, Math.max(lastMs, openMs), nowMs);
  if (latestMs === undefined) {
    const { latestMs: missedMs } = pastRuns(schedule, timeZone, lastMs, Math.min(openMs, nowMs));
    return untilNext(missedMs === undefined ? undefined : missedScheduleEvent(missedMs));
  }
  if (waits.hindrance !== undefined) {
    const lateMsMax = Math.min(nextMs - latestMs, (startingDeadlineSeconds ?? Number.POSITIVE_INFINITY) * 1000);
    const leftMs = latestMs + Math.min(startWaitMsMax, lateMsMax / 2) - nowMs;
    if (leftMs > 0) return waitStep(Math.min(recheckMsMax, leftMs));
    return { type: "skip", jobs: [], status: withSkippedRuns(cronJob.status, 1, latestMs, waits.hindrance) };
  }
  if (waits.outdated.length > 0) return { type: "remove", jobs: waits.outdated };
  const active = jobs.filter((job) => isActive(job) && scheduledTimeMs(job) !== undefined);
  if (active.length > 0 && concurrencyPolicy === "Replace") return { type: "remove", jobs: active };
  if (active.length > 0 && concurrencyPolicy === "Forbid")
    return untilNext({
      type: "Normal",
      reason: "JobAlreadyActive",
      message: "Not starting job because prior execution is running and concurrency policy is Forbid",
      aboutMs: latestMs,
    });
  const tooMany = "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew";
  return { type: "start", atMs: latestMs, notice: areMany ? warningEvent("TooManyMissedTimes", tooMany) : undefined };
}

/** The time after which a CronJob runs for the first time. One that a wrong clock has dated begins in this minute. */
function findBeginningMs({ metadata }: CronJob, nowMs: number): number {
  const createdMs = parseTime(metadata.creationTimestamp ?? "") ?? nowMs;
  return isFromFuture(createdMs, nowMs) ? nowMs - 60_000 : createdMs;
}

function waitStep(recheckMs: number | undefined, notice?: Notice): CronJobStep {
  return { type: "rest", recheckMs, notice };
}

function missedScheduleEvent(aboutMs: number): Notice {
  const time = new Date(aboutMs).toUTCString().replace("GMT", "+0000");
  return { ...warningEvent("MissSchedule", `Missed scheduled time to start a job: ${time}`), aboutMs };
}

function warningEvent(reason: string, message: string): Notice {
  return { type: "Warning", reason, message };
}
