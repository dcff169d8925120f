/** Reads directories in which a running program makes and removes files, as LevelDB does at every checkpoint. */
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { hasErrorCode } from "#lib/errors.ts";
import { waitUntil } from "#test/lab/wait-until.ts";

const readMsMax = 60_000;

/** A line with path, size and time for everything below `directory`. An entry that vanishes meanwhile is left out. */
export function fileStamps(directory: string): string[] {
  return readdirSync(directory)
    .sort()
    .flatMap((name) => unlessVanished(() => stampsOf(join(directory, name))) ?? []);
}

/** Repeats `read` until nothing below `directory` changed while it ran, and returns that result. */
export async function readConsistently<T>(directory: string, read: () => T): Promise<T> {
  let result!: T;
  await waitUntil(`${directory} is read while none of its files changes or vanishes`, readMsMax, () => {
    const before = String(fileStamps(directory));
    const attempt = unlessVanished(() => ({ value: read() }));
    if (attempt === undefined) return false;
    result = attempt.value;
    return String(fileStamps(directory)) === before;
  });
  return result;
}

function stampsOf(path: string): string[] {
  const found = lstatSync(path);
  return [`${path} ${found.size} ${found.mtimeMs}`, ...(found.isDirectory() ? fileStamps(path) : [])];
}

function unlessVanished<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (hasErrorCode(thrown, "ENOENT")) return undefined;
    throw thrown;
  }
}
