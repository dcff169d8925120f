/**
 * The times of a schedule in a zone. A time of the day comes once on each day: at the change if summer time skips it, and
 * only the first time if the end of summer time repeats it. A schedule for every hour simply follows the clock. Pure.
 */
import type { CronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { nextRunTime } from "#api/rules/cron-job/schedule-times.ts";
import type { TimeZone } from "#api/rules/cron-job/time-zone.ts";

/** Returns the first scheduled time after `afterMs`; infinity if there is none. */
export type NextTime = (afterMs: number) => number;

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;
const never = Number.POSITIVE_INFINITY;
const utc: TimeZone = () => 0;

/** Whether the schedule names hours of the day, so that its times depend on the zone's hour. */
export function namesHours(schedule: CronSchedule): boolean {
  return !("everySeconds" in schedule) && schedule.hours.size < 24;
}

export function localTimes(schedule: CronSchedule, zone: TimeZone): NextTime {
  if ("everySeconds" in schedule) {
    // Counted from 1970, so that the times depend on no earlier run.
    const everyMs = schedule.everySeconds * 1_000;
    return (afterMs) => (Math.floor(afterMs / everyMs) + 1) * everyMs;
  }
  if (!namesHours(schedule)) return (afterMs) => nextRunTime(schedule, zone, afterMs) ?? never;
  return (afterMs) => {
    let shownMs = nextRunTime(schedule, utc, afterMs + zone(afterMs));
    while (shownMs !== undefined) {
      const atMs = whenFirstShown(shownMs, zone);
      if (atMs > afterMs) return atMs;
      shownMs = nextRunTime(schedule, utc, shownMs);
    }
    return never;
  };
}

/** The first moment at which the zone's clocks show `shownMs` or a later time. */
function whenFirstShown(shownMs: number, zone: TimeZone): number {
  const offsetsMs = [zone(shownMs - dayMs), zone(shownMs + dayMs)];
  const latestMs = shownMs - Math.min(...offsetsMs);
  let atMs = shownMs - Math.max(...offsetsMs);
  while (atMs < latestMs && atMs + zone(atMs) < shownMs) atMs += minuteMs;
  return atMs;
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
