/** Counts the runs that a CronJob skips, in its status. Pure. */
import { type CronJob, unknownDateCause } from "#api/kinds/batch/cron-job.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";

type Status = CronJob["status"];

/** Adds `count` runs, up to the scheduled time `lastMs`. Each wait is counted from zero. */
export function withSkippedRuns(status: Status, count: number, lastMs: number, because: string): Status {
  const before = status.skippedRuns?.because === undefined ? 0 : status.skippedRuns.count;
  return { ...status, skippedRuns: { count: before + count, lastTime: formatTime(lastMs), because } };
}

/** The recorded runs, with the present reason of the wait if that still lasts. */
export function keepSkippedRuns({ skippedRuns }: Status, because: string | undefined): Pick<Status, "skippedRuns"> {
  if (skippedRuns === undefined) return {};
  const { because: recorded, ...runs } = skippedRuns;
  const isOver = recorded === undefined || recorded === unknownDateCause || because === undefined;
  return { skippedRuns: isOver ? runs : { ...runs, because } };
}

/** Shows that the CronJob waits for the date. */
export function awaitDate({ skippedRuns }: Status): Pick<Status, "skippedRuns"> {
  return { skippedRuns: { ...skippedRuns, count: 0, because: unknownDateCause } };
}

/** The last time that was skipped, which is not made up for. Ignores one that a clock has written while it was ahead. */
export function lastSkippedMs({ skippedRuns }: Status, nowMs: number): number {
  const lastMs = parseTime(skippedRuns?.lastTime ?? "") ?? 0;
  return lastMs <= nowMs ? lastMs : 0;
}
