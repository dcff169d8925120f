/** Counts the runs that a CronJob skips, in its status. Pure. */
import type { CronJob, SkippedRuns } from "#api/kinds/batch/cron-job.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";

type Status = CronJob["status"];

/** What a CronJob waits for. */
export interface Hindrance {
  readonly because: string;
  readonly awaits: NonNullable<SkippedRuns["awaits"]>;
}

/** Adds `count` runs, up to the scheduled time `lastMs`. Each wait is counted from zero. */
export function withSkippedRuns(status: Status, count: number, lastMs: number, hindrance: Hindrance): Status {
  const before = status.skippedRuns?.because === undefined ? 0 : status.skippedRuns.count;
  return { ...status, skippedRuns: { count: before + count, lastTime: formatTime(lastMs), ...hindrance } };
}

/** The recorded runs, with the present reason of the wait if that still lasts. */
export function keepSkippedRuns(
  { skippedRuns }: Status,
  hindrance: Hindrance | undefined,
): Pick<Status, "skippedRuns"> {
  if (skippedRuns === undefined) return {};
  const { because, awaits, ...runs } = skippedRuns;
  const isOver = because === undefined || awaits === "Date";
  return { skippedRuns: isOver ? runs : { ...runs, ...hindrance } };
}

/** Shows that the CronJob waits for the date. */
export function awaitDate({ skippedRuns }: Status): Pick<Status, "skippedRuns"> {
  return { skippedRuns: { ...skippedRuns, count: 0, because: "the fleet does not know the date", awaits: "Date" } };
}

/** The last time that was skipped, which is not made up for. Ignores one that a clock has written while it was ahead. */
export function lastSkippedMs({ skippedRuns }: Status, nowMs: number): number {
  const lastMs = parseTime(skippedRuns?.lastTime ?? "") ?? 0;
  return lastMs <= nowMs ? lastMs : 0;
}
