/**
 * The times of a schedule in a zone. A time of the day comes once on each day: at the change if summer time skips it, and
 * only the first time if the end of summer time repeats it. A schedule for every hour simply follows the clock. Pure.
 */
import type { CronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { createCron } from "#api/rules/cron-job/schedule-times.ts";

/** Returns the first scheduled time after `afterMs`; infinity if there is none. */
export type NextTime = (afterMs: number) => number;

const minuteMs = 60_000;

export function localTimes(schedule: CronSchedule, timeZone: string): NextTime {
  if ("everySeconds" in schedule) {
    // Counted from 1970, so that the times depend on no earlier run.
    const everyMs = schedule.everySeconds * 1_000;
    return (afterMs) => (Math.floor(afterMs / everyMs) + 1) * everyMs;
  }
  const cron = createCron(schedule.pattern, timeZone, { isDaily: schedule.namesHours });
  return (afterMs) => cron.nextRun(new Date(afterMs))?.getTime() ?? Number.POSITIVE_INFINITY;
}

/** The last scheduled time after `afterMs` and up to `untilMs`. Searches growing periods, because years may have passed. */
export function findLatestTime(next: NextTime, afterMs: number, untilMs: number): number | undefined {
  if (next(afterMs) > untilMs) return undefined;
  for (let spanMs = minuteMs; ; spanMs *= 8) {
    let latestMs: number | undefined;
    for (let atMs = next(Math.max(afterMs, untilMs - spanMs)); atMs <= untilMs; atMs = next(atMs)) latestMs = atMs;
    if (latestMs !== undefined) return latestMs;
  }
}
