/** Points in time as the API writes them: RFC 3339 in UTC. */
import { z } from "zod";
import { epochMs, type FleetDate } from "#lib/dates.ts";
import { annotate } from "./schema.ts";

const lengthMax = 40;
const shape = /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:[Zz]|[+-]\d\d:\d\d)$/;

/** Parses an RFC 3339 timestamp into milliseconds since 1970. Returns undefined if it is invalid. */
export function parseTime(timestamp: string): number | undefined {
  if (timestamp.length > lengthMax || !shape.test(timestamp)) return undefined;
  const ms = Date.parse(timestamp.toUpperCase());
  return Number.isNaN(ms) ? undefined : ms;
}

/**
 * Caches recently formatted seconds, indexed by their last digit. Most timestamps are the current second, and those of
 * events are slightly older.
 */
const latest: { readonly second: number; readonly text: string }[] = [];

/** Formats a date, or milliseconds since 1970, like `metav1.Time`: `2026-01-02T03:04:05Z`. */
export function formatTime(date: FleetDate | number): string {
  const ms = typeof date === "number" ? date : epochMs(date);
  const second = Math.floor(ms / 1_000);
  const known = latest[second % 10];
  if (known?.second === second) return known.text;
  const text = `${new Date(ms).toISOString().slice(0, 19)}Z`;
  latest[second % 10] = { second, text };
  return text;
}

const invalid = 'must be a date and time like "2006-01-02T15:04:05Z"';

export const timeValue = annotate(
  z
    .string()
    .refine((value) => parseTime(value) !== undefined, { error: invalid, params: { malformed: true } })
    .overwrite((value) => formatTime(parseTime(value) ?? 0)),
  {
    definition: "io.k8s.apimachinery.pkg.apis.meta.v1.Time",
    description: "A point in time in RFC 3339, to the second.",
    openapi: { type: "string", format: "date-time" },
  },
);

const microTimeSchema = annotate(
  z.string().refine((value) => parseTime(value) !== undefined, { error: invalid, params: { malformed: true } }),
  {
    definition: "io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime",
    description: "A point in time in RFC 3339, to the microsecond.",
    openapi: { type: "string", format: "date-time" },
  },
);

export const time = timeValue.optional();
export const microTime = microTimeSchema.optional();
