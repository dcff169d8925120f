/** Parses the summer time rule in a zoneinfo file's last line: `CET-1CEST,M3.5.0,M10.5.0/3` (RFC 9636, section 3.3). */
import type { TimeZone } from "./time-zone.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

const name = "(?:[A-Za-z]+|<[^>]+>)";
const time = String.raw`([+-]?\d+(?::\d+){0,2})`;
const change = String.raw`,(M\d+\.\d\.\d|J?\d+)(?:/${time})?`;
const rule = new RegExp(`^${name}${time}(?:${name}${time}?${change}${change})?$`);

/** Parses a POSIX TZ rule such as `CET-1CEST,M3.5.0,M10.5.0/3`. Returns undefined if it is invalid. */
export function parseZoneRule(text: string): TimeZone | undefined {
  const [, standard, summer, startDay, startTime = "2", endDay, endTime = "2"] = rule.exec(text) ?? [];
  if (standard === undefined) return undefined;
  // Negate the offset, because the rule counts hours west of Greenwich as positive.
  const standardMs = 0 - parseOffsetMs(standard);
  if (startDay === undefined || endDay === undefined) return () => standardMs;
  const summerMs = summer === undefined ? standardMs + hourMs : 0 - parseOffsetMs(summer);
  const changesOf = (year: number) => [
    { atMs: ruleDayStartMs(startDay, year) + parseOffsetMs(startTime) - standardMs, offsetMs: summerMs },
    { atMs: ruleDayStartMs(endDay, year) + parseOffsetMs(endTime) - summerMs, offsetMs: standardMs },
  ];
  return (atMs) => {
    const year = new Date(atMs).getUTCFullYear();
    // Include the previous year: south of the equator, summer time lasts over the new year.
    const changes = [year - 1, year, year + 1].flatMap(changesOf).sort((one, other) => one.atMs - other.atMs);
    return changes.findLast((each) => each.atMs <= atMs)?.offsetMs ?? standardMs;
  };
}

/** Parses a signed time such as `-3:30` into milliseconds. */
function parseOffsetMs(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^[+-]/, "").split(":").map(Number);
  return (text.startsWith("-") ? -1000 : 1000) * (hours * 3600 + minutes * 60 + seconds);
}

/** Returns the start of a rule's day: `M3.5.0` (last Sunday of March), `J60` (from 1, no leap day) or `59` (from 0). */
function ruleDayStartMs(day: string, year: number): number {
  if (day.startsWith("J")) {
    const count = Number(day.slice(1));
    return count < 60 ? Date.UTC(year, 0, count) : Date.UTC(year, 2, count - 59);
  }
  if (!day.startsWith("M")) return Date.UTC(year, 0, Number(day) + 1);
  const [month = 1, week = 1, weekday = 0] = day.slice(1).split(".").map(Number);
  const firstMs = Date.UTC(year, month - 1, 1);
  const foundMs = firstMs + (((weekday - new Date(firstMs).getUTCDay() + 7) % 7) + (week - 1) * 7) * dayMs;
  return foundMs < Date.UTC(year, month, 1) ? foundMs : foundMs - 7 * dayMs;
}
