/**
 * Computes the times of a schedule. As in Kubernetes, a time is due whenever the clocks of its time zone show it: not
 * at all if summer time skips it, and twice if the end of summer time repeats it.
 */
import type { CronSchedule } from "../../kinds/batch/cron-schedule.ts";
import type { TimeZone } from "./time-zone.ts";

type CronMoments = Exclude<CronSchedule, { readonly everySeconds: number }>;

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
/** How far ahead to search. A schedule with no match in this period never matches. */
const horizonMs = 5 * 366 * dayMs;

/** Returns the first scheduled time after `afterMs`; undefined if there is none, as for 30 February. */
export function nextRunTime(schedule: CronSchedule, timeZone: TimeZone, afterMs: number): number | undefined {
  if ("everySeconds" in schedule) return Math.floor(afterMs / 1000) * 1000 + schedule.everySeconds * 1000;
  let atMs = (Math.floor(afterMs / minuteMs) + 1) * minuteMs;
  while (atMs < afterMs + horizonMs) {
    // Shifted by the zone's offset, so that the UTC getters return local time.
    const local = new Date(atMs + timeZone(atMs));
    const year = local.getUTCFullYear();
    const month = local.getUTCMonth();
    const day = local.getUTCDate();
    const minute = local.getUTCMinutes();
    if (!schedule.months.has(month + 1)) atMs = skipToMidnight(timeZone, Date.UTC(year, month + 1, 1), atMs);
    else if (!matchesDay(schedule, local)) atMs = skipToMidnight(timeZone, Date.UTC(year, month, day + 1), atMs);
    else if (!schedule.hours.has(local.getUTCHours())) atMs += (60 - minute) * minuteMs;
    else if (!schedule.minutes.has(minute)) atMs += minuteMs;
    else return atMs;
  }
  return undefined;
}

function matchesDay({ days, weekdays, isAnyDay, isAnyWeekday }: CronMoments, local: Date): boolean {
  const byDay = days.has(local.getUTCDate());
  const byWeekday = weekdays.has(local.getUTCDay());
  return isAnyDay || isAnyWeekday ? byDay && byWeekday : byDay || byWeekday;
}

/** Skips from `atMs` toward the local midnight `localMs` (local time expressed as UTC), but never past it. */
function skipToMidnight(timeZone: TimeZone, localMs: number, atMs: number): number {
  const offsets = [localMs - dayMs, localMs + dayMs].map((near) => timeZone(near));
  const startMs = localMs - Math.max(...offsets);
  return startMs > atMs ? startMs : atMs + minuteMs;
}

export interface PassedTimes {
  /** The last scheduled time up to now; undefined if none has passed. */
  readonly latestMs: number | undefined;
  /** Whether more than 100 scheduled times have passed. */
  readonly areMany: boolean;
}

const passedMax = 100;

/** Finds the latest scheduled time after `sinceMs` and up to `nowMs`, and whether many times have passed. */
export function pastRuns(schedule: CronSchedule, timeZone: TimeZone, sinceMs: number, nowMs: number): PassedTimes {
  let latestMs: number | undefined;
  let atMs = nextRunTime(schedule, timeZone, sinceMs);
  for (let count = 1; atMs !== undefined && atMs <= nowMs; count += 1) {
    if (count > passedMax) return { latestMs: latestRunTime(schedule, timeZone, sinceMs, nowMs), areMany: true };
    latestMs = atMs;
    atMs = nextRunTime(schedule, timeZone, atMs);
  }
  return { latestMs, areMany: false };
}

/** Finds the latest scheduled time. Searches growing periods before now, to avoid iterating over all times. */
function latestRunTime(schedule: CronSchedule, timeZone: TimeZone, sinceMs: number, nowMs: number): number | undefined {
  if ("everySeconds" in schedule) {
    const everyMs = schedule.everySeconds * 1000;
    return nowMs - ((nowMs - Math.floor(sinceMs / 1000) * 1000) % everyMs);
  }
  let latestMs: number | undefined;
  for (const spanMs of [hourMs, dayMs, 31 * dayMs, horizonMs]) {
    let atMs = nextRunTime(schedule, timeZone, Math.max(sinceMs, nowMs - spanMs));
    for (; atMs !== undefined && atMs <= nowMs; atMs = nextRunTime(schedule, timeZone, atMs)) latestMs = atMs;
    if (latestMs !== undefined) break;
  }
  return latestMs;
}
