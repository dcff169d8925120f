/**
 * Computes the times of a schedule. As in Kubernetes, a time is due whenever the clocks of its time zone show it: not
 * at all if summer time skips it, and twice if the end of summer time repeats it.
 */
import { Cron } from "croner";
import type { CronSchedule } from "../../kinds/batch/cron-schedule.ts";

/**
 * With `isDaily`, a time of the day comes once on each day: at the change if summer time skips it, and only the first time if
 * it is repeated. Otherwise the times follow the clock, which croner does for any pattern with a step.
 */
export function createCron(pattern: string, timezone: string, { isDaily = false } = {}): Cron {
  // UTC is given as an offset, because the tables of `Intl` cost 8 MB.
  const zone = timezone === "UTC" ? { utcOffset: 0 } : { timezone };
  return new Cron(`${isDaily ? "0" : "*/60"} ${pattern}`, { ...zone, fixedTimeRule: "no-wildcard" });
}

/** Returns the first scheduled time after `afterMs`; undefined if there is none, as for 30 February. */
export function nextRunTime(schedule: CronSchedule, timeZone: string, afterMs: number): number | undefined {
  if ("everySeconds" in schedule) return Math.floor(afterMs / 1000) * 1000 + schedule.everySeconds * 1000;
  return createCron(schedule.pattern, timeZone).nextRun(new Date(afterMs))?.getTime();
}

export interface PassedTimes {
  /** The last scheduled time up to now; undefined if none has passed. */
  readonly latestMs: number | undefined;
  /** Whether more than 100 scheduled times have passed. */
  readonly areMany: boolean;
}

const passedMax = 100;

/** Finds the latest scheduled time after `sinceMs` and up to `nowMs`, and whether many times have passed. */
export function pastRuns(schedule: CronSchedule, timeZone: string, sinceMs: number, nowMs: number): PassedTimes {
  if ("everySeconds" in schedule) {
    const everyMs = schedule.everySeconds * 1000;
    const startMs = Math.floor(sinceMs / 1000) * 1000;
    const count = Math.floor((nowMs - startMs) / everyMs);
    return { latestMs: count > 0 ? startMs + count * everyMs : undefined, areMany: count > passedMax };
  }
  const cron = createCron(schedule.pattern, timeZone);
  const passed: number[] = [];
  let beforeMs = Math.floor(nowMs / 1000) * 1000 + 1000;
  while (passed.length <= passedMax) {
    beforeMs = cron.previousRuns(1, new Date(beforeMs))[0]?.getTime() ?? sinceMs;
    if (beforeMs <= sinceMs) break;
    passed.push(beforeMs);
  }
  return { latestMs: passed[0], areMany: passed.length > passedMax };
}
