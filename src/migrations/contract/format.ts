/** The numbers of the stored formats, and the record in which a data directory or the fleet's state names its own. */
import { z } from "zod";
import { UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";

export const currentFormat = 7;
/** The format of data that names none. It may still have the forms of formats 1 to 5, which no release has migrated. */
export const unnamedFormat = 6;
/** The oldest format whose program reads what today's program and today's steps write. That is the way back. */
const readableSince = 6;

/** The record's key in the state, and its file in a data directory. */
export const formatKey = "/bramble/format";
export const formatFile = "format.json";

export interface FormatRecord {
  /** The steps up to this format have been run. */
  readonly format: number;
  readonly readableSince: number;
}

/** A damaged record counts as absent, because every step can be repeated. */
export function parseFormatRecord(text: string | undefined): FormatRecord {
  const stored = jsonAs(z.object({ format: z.int(), readableSince: z.int().optional() }), text);
  const format = stored?.format ?? unnamedFormat;
  return { format, readableSince: stored?.readableSince ?? format };
}

/**
 * Returns the record after a migration. A release that the fleet has gone back to records its own, lower format, so that the
 * next upgrade repeats its steps.
 */
export function recordCurrentFormat(before: FormatRecord): string {
  const record: FormatRecord = { format: currentFormat, readableSince: Math.max(readableSince, before.readableSince) };
  return `${JSON.stringify(record)}\n`;
}

/** Throws `UsageError` if only a newer release can read the data. `subject` names the data in the message. */
export function requireReadableFormat(text: string | undefined, subject: string): void {
  if (text === undefined) return;
  const record = parseFormatRecord(text);
  if (record.readableSince <= currentFormat) return;
  throw new UsageError(
    `${subject} has format ${record.format}, and this release has only format ${currentFormat}, so nothing was changed: install the release that has written it, or a newer one`,
  );
}
