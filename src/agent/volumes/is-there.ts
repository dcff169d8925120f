/** Looks for files. A disk that cannot be read is an error, and never a reason to think that data is gone. */
import { readdir, stat } from "node:fs/promises";
import { hasErrorCode } from "../../lib/errors.ts";

export function isThere(path: string): Promise<boolean> {
  return stat(path).then(() => true, unlessAbsent(false));
}

/** None for a directory that does not exist. Rejects for one that cannot be read. */
export function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch(unlessAbsent([]));
}

function unlessAbsent<T>(answer: T): (thrown: unknown) => T {
  return (thrown) => {
    if (hasErrorCode(thrown, "ENOENT") || hasErrorCode(thrown, "ENOTDIR")) return answer;
    throw thrown;
  };
}
