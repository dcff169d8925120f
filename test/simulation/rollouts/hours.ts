/** Days are short in the simulation: pods may switch in the first 4 minutes of every 6, and zones differ by minutes. */

const minuteMs = 60_000;
const periodMinutes = 6;
const openMinutes = 4;
const offsetMinutes: Readonly<Record<string, number>> = { UTC: 0, "+00:01": 1, "+00:02": 2 };

/** Midnight, when the first window opens. */
export const beginningMs = Date.UTC(2026, 0, 5);
export const zoneNames = Object.keys(offsetMinutes);

const formatMinute = (minute: number) => new Date(minute * minuteMs).toISOString().slice(11, 16);
export const windows = Array.from(
  { length: 50 },
  (_, index) => `${formatMinute(index * periodMinutes)}-${formatMinute(index * periodMinutes + openMinutes)}`,
);

/** `atMs` counts from `beginningMs`. */
export function isInHours(zone: string, atMs: number): boolean {
  return (atMs / minuteMs + (offsetMinutes[zone] ?? 0)) % periodMinutes < openMinutes;
}
