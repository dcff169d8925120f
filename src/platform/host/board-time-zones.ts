/** Uses the board's tzdata package if it is newer than Node's built-in time zones, which only a release updates. */
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { join } from "node:path";
import { runtimeTimeZone, type TimeZones } from "#api/rules/cron-job/time-zone.ts";
import { parseZoneFile } from "#api/rules/cron-job/zone-file.ts";

const zoneName = /^[\w+-]+(\/[\w+-]+)*$/;

/** Returns a time zone lookup. It reads tzdata at each call, so updates need no restart, and falls back to Node's. */
export function boardTimeZones(
  directory = "/usr/share/zoneinfo",
  runtimeRelease = process.versions["tz"] ?? "",
): TimeZones {
  const read = (name: string) => {
    try {
      return readTzdataRelease(directory) > runtimeRelease ? readFileSync(join(directory, name)) : undefined;
    } catch {
      return undefined;
    }
  };
  return (name) => {
    const bytes = name !== "UTC" && zoneName.test(name) ? read(name) : undefined;
    return (bytes && parseZoneFile(bytes)) ?? runtimeTimeZone(name);
  };
}

/** Returns the tzdata release, such as `2026f`; releases sort as text. Empty if the file names none. */
function readTzdataRelease(directory: string): string {
  const start = Buffer.alloc(32);
  const file = openSync(join(directory, "tzdata.zi"), "r");
  try {
    readSync(file, start);
  } finally {
    closeSync(file);
  }
  return /^# version (\d{4}[a-z]+)/.exec(start.toString("latin1"))?.[1] ?? "";
}
