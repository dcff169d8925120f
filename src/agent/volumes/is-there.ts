/** Looks for files. A disk that cannot be read is an error, and never a reason to think that data is gone. */
import { readdir, stat } from "node:fs/promises";
import { ignoreMissingPath } from "../../lib/errors.ts";

export async function isThere(path: string): Promise<boolean> {
  return (await stat(path).catch(ignoreMissingPath)) !== undefined;
}

/** None for a directory that does not exist. Rejects for one that cannot be read. */
export async function namesIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissingPath)) ?? [];
}
