/** Table columns and cell formats that many kinds share. */
import type { Column } from "./define-resource.ts";
import type { ApiObject } from "./meta/object-meta.ts";
import { parseTime } from "./meta/time.ts";

const second = 1000;
const minute = 60;
const hour = 60 * minute;
const day = 24 * hour;

/** Formats a duration like a kubectl age: `12s`, `5m3s`, `3h`, `2d4h`. The second unit is dropped for large values. */
export function shortDuration(ms: number): string {
  const seconds = Math.floor(ms / second);
  if (seconds < -1) return "<invalid>";
  if (seconds < 0) return "0s";
  if (seconds < 2 * minute) return `${seconds}s`;
  if (seconds < 10 * minute) return formatTwoUnits(seconds, minute, "m", second / 1000, "s");
  if (seconds < 3 * hour) return `${Math.floor(seconds / minute)}m`;
  if (seconds < 8 * hour) return formatTwoUnits(seconds, hour, "h", minute, "m");
  if (seconds < 2 * day) return `${Math.floor(seconds / hour)}h`;
  if (seconds < 8 * day) return formatTwoUnits(seconds, day, "d", hour, "h");
  if (seconds < 2 * 365 * day) return `${Math.floor(seconds / day)}d`;
  if (seconds < 8 * 365 * day) return formatTwoUnits(seconds, 365 * day, "y", day, "d");
  return `${Math.floor(seconds / (365 * day))}y`;
}

function formatTwoUnits(seconds: number, large: number, largeName: string, small: number, smallName: string): string {
  const rest = Math.floor((seconds % large) / small);
  return `${Math.floor(seconds / large)}${largeName}${rest === 0 ? "" : `${rest}${smallName}`}`;
}

/** The time since a timestamp, `<unknown>` where there is none. */
export function formatAge(timestamp: string | undefined, nowMs: number): string {
  const since = timestamp === undefined ? undefined : parseTime(timestamp);
  return since === undefined ? "<unknown>" : shortDuration(nowMs - since);
}

export const nameColumn: Column<ApiObject> = {
  name: "Name",
  description: "The object's name.",
  cell: (object) => object.metadata.name,
};

export const ageColumn: Column<ApiObject> = {
  name: "Age",
  description: "The time since the object was created.",
  cell: (object, nowMs) => formatAge(object.metadata.creationTimestamp, nowMs),
  values: { Created: ({ metadata }) => metadata.creationTimestamp },
};

/** A column with the creation time, for kinds that have no other useful columns. */
export const createdAtColumn: Column<ApiObject> = {
  name: "Created At",
  type: "date",
  description: "When the object was created.",
  cell: (object) => object.metadata.creationTimestamp ?? "",
};

/** Returns `<none>` for a missing or empty text. */
export function orNone(text: string | undefined): string {
  return text === undefined || text === "" ? "<none>" : text;
}

/** Formats labels as `a=b,c=d`, sorted by key. */
export function labelsText(labels: Readonly<Record<string, string>> | undefined): string {
  const pairs = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return orNone(pairs.sort().join(","));
}

const accessModeAbbreviations = {
  ReadWriteOnce: "RWO",
  ReadOnlyMany: "ROX",
  ReadWriteMany: "RWX",
  ReadWriteOncePod: "RWOP",
} as const;

/** Formats access modes as abbreviations, such as `RWO,ROX`. */
export function accessModesText(modes: readonly (keyof typeof accessModeAbbreviations)[] | undefined): string {
  return [...new Set(modes)].map((mode) => accessModeAbbreviations[mode]).join(",");
}
