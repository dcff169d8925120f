/** The type of time zones, and an implementation that uses the JavaScript runtime's tables. */
import { memoizeByText } from "#lib/memoize-by-text.ts";

/** How far the zone is ahead of UTC at that moment, in milliseconds. */
export type TimeZone = (atMs: number) => number;

/** Finds a zone by its name, `Europe/Berlin`. */
export type TimeZones = (name: string) => TimeZone;

const cachedDateFormat = memoizeByText(createDateFormat, { keptMax: 100 });

/** Returns a time zone from the JavaScript runtime's tables. Using it throws `RangeError` if the name is unknown. */
export function runtimeTimeZone(name: string): TimeZone {
  return (atMs) => zoneOffsetMs(name, atMs);
}

/** Returns a stored name if the runtime takes it in any spelling, and otherwise UTC. */
export function knownZoneOrUtc(name: string): string {
  try {
    cachedDateFormat(name);
    return name;
  } catch {
    return "UTC";
  }
}

/** The runtime also takes offsets, and abbreviations that mean other countries, such as BST for Bangladesh. */
const foreignName = /^((?!CET|EET|EST|GMT|HST|MET|MST|PRC|ROC|ROK|UCT|UTC|WET)[A-Z]{3}|SystemV\/.*|[+\u2212-].*)$/i;

/** Whether tzdata has the name, in this spelling. */
export function isTimeZone(name: string): boolean {
  if (foreignName.test(name) || !/^[A-Z][^/]*(\/[A-Z][^/]*)*$/.test(name)) return false;
  try {
    const { timeZone } = cachedDateFormat(name).resolvedOptions();
    return timeZone === name || timeZone.toLowerCase() !== name.toLowerCase();
  } catch {
    return false;
  }
}

function zoneOffsetMs(timeZone: string, atMs: number): number {
  if (timeZone === "UTC") return 0;
  const parts = new Map(
    cachedDateFormat(timeZone)
      .formatToParts(atMs)
      .map(({ type, value }) => [type, Number(value)]),
  );
  const part = (type: Intl.DateTimeFormatPartTypes) => parts.get(type) ?? 0;
  const localMs = Date.UTC(part("year"), part("month") - 1, part("day"), part("hour"), part("minute"), part("second"));
  return localMs - Math.floor(atMs / 1000) * 1000;
}

function createDateFormat(timeZone: string): Intl.DateTimeFormat {
  const numeric = { year: "numeric", month: "numeric", day: "numeric" } as const;
  const time = { hour: "numeric", minute: "numeric", second: "numeric", hourCycle: "h23" } as const;
  return new Intl.DateTimeFormat("en-US", { timeZone, calendar: "gregory", ...numeric, ...time });
}
