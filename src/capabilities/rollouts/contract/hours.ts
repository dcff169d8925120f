/** Weekly time windows in which a rollout may download images or replace pods, such as `Mon-Fri 22:00-05:00`. */

import { zonedTime } from "#api/rules/cron-job/time-zone.ts";
import { memoize } from "#lib/memoize.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";

export interface RolloutHours {
  readonly fetch?: readonly string[] | undefined;
  readonly switch?: readonly string[] | undefined;
  /** The time zone of the windows. If absent, each board uses its own. */
  readonly timeZone?: string | undefined;
}

interface Window {
  /** The days on which the window opens; 0 is Monday. */
  readonly days: ReadonlySet<number>;
  readonly fromMinute: number;
  readonly minutes: number;
}

const dayNames = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const minuteMs = 60_000;
const dayMinutes = 24 * 60;
const form = "must be days, times or both, such as 02:00-05:00, Sat,Sun or Mon-Fri 22:00-05:00";

/** Parses a time window such as `Mon-Fri 22:00-05:00`. Returns an error message if the text is invalid. */
export function parseWindow(text: string): Window | string {
  if (text.length > 100) return form;
  const tight = text
    .toLowerCase()
    .replace(/\s+/g, " ")
    .replace(/ ?([,\-–]) ?/g, "$1")
    .replaceAll("–", "-")
    .trim();
  const [, dayText, from, to] = /^([a-z,-]+)? ?(?:(\d\d?:\d\d)-(\d\d?:\d\d))?$/.exec(tight) ?? [];
  if (dayText === undefined && from === undefined) return form;
  const days = parseDays(dayText ?? "mon-sun");
  if (days === undefined) return "must name days as Mon, Tue, Wed, Thu, Fri, Sat and Sun";
  const fromMinute = parseMinuteOfDay(from ?? "0:00");
  const toMinute = parseMinuteOfDay(to ?? "24:00");
  if (fromMinute === undefined || toMinute === undefined || fromMinute === dayMinutes)
    return "must have times from 00:00 to 24:00";
  if (fromMinute === toMinute)
    return "is empty, because its start and end are the same time; a whole day is 00:00-24:00";
  return { days, fromMinute, minutes: toMinute - fromMinute + (toMinute < fromMinute ? dayMinutes : 0) };
}

function parseDays(text: string): ReadonlySet<number> | undefined {
  const days = new Set<number>();
  for (const part of text.split(",")) {
    const ends = part.split("-").map((name) => dayNames.findIndex((day) => name.length >= 3 && day.startsWith(name)));
    const [first = -1, last = first] = ends;
    if (ends.length > 2 || ends.includes(-1)) return undefined;
    for (let step = 0; step <= (last - first + 7) % 7; step += 1) days.add((first + step) % 7);
  }
  return days;
}

function parseMinuteOfDay(text: string): number | undefined {
  const [hour = 0, minute = 0] = text.split(":").map(Number);
  return minute < 60 && hour * 60 + minute <= dayMinutes ? hour * 60 + minute : undefined;
}

/** Whether one of the windows is open; always true without windows. An invalid window never opens. */
export function isWithinHours(windows: readonly string[] | undefined, zone: string, atMs: number): boolean {
  if (windows === undefined || windows.length === 0) return true;
  const minute = minuteOfWeek(zone, atMs);
  return weeklyIntervals(windows).some(({ start, minutes }) => wrapToWeek(minute - start) < minutes);
}

/** Time until a window opens or closes, if the zone's offset stays as it is. Infinite without windows. */
export function msUntilWindowChange(windows: readonly string[] | undefined, zone: string, atMs: number): number {
  const minute = minuteOfWeek(zone, atMs);
  const edges = weeklyIntervals(windows ?? []).flatMap(({ start, minutes }) => [start, start + minutes]);
  return Math.min(...edges.map((edge) => (wrapToWeek(edge - minute - 1) + 1) * minuteMs - (atMs % minuteMs)));
}

const parseWindowCached = memoizeByText(parseWindow, { keptMax: 200 });

const weeklyIntervals = memoize((windows: readonly string[]) =>
  windows.map(parseWindowCached).flatMap((window) => {
    if (typeof window === "string") return [];
    return Array.from(window.days, (day) => ({ start: day * dayMinutes + window.fromMinute, minutes: window.minutes }));
  }),
);

function minuteOfWeek(zone: string, atMs: number): number {
  const { dayOfWeek, hour, minute } = zonedTime(atMs, zone);
  return (dayOfWeek - 1) * dayMinutes + hour * 60 + minute;
}

function wrapToWeek(minute: number): number {
  const week = 7 * dayMinutes;
  return ((minute % week) + week) % week;
}
