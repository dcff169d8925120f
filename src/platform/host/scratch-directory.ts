/** A directory for a command's large temporary files. Both functions throw `UsageError`. */
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";

/** The parent of temporary directories. Avoids /tmp, which is in memory on many boards. */
export const scratchParent = (): string =>
  process.env["TMPDIR"] || (process.platform === "linux" ? "/var/tmp" : tmpdir());

export function makeScratch(prefix: string): Promise<string> {
  return mkdtemp(join(scratchParent(), prefix)).catch((cause: unknown) => {
    throw new UsageError(
      `${scratchParent()} cannot be written (${messageOf(cause)}): set TMPDIR to another directory`,
      { cause },
    );
  });
}

export function explainFullScratch<T>(work: Promise<T>): Promise<T> {
  return work.catch((cause: unknown) => {
    if (!hasErrorCode(cause, "ENOSPC")) throw cause;
    throw new UsageError(`${scratchParent()} is full: set TMPDIR to a larger disk`, { cause });
  });
}
