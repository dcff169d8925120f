/** Checks for files. A read error is thrown, so that it is never mistaken for missing data. */
import { readdir, stat } from "node:fs/promises";
import { ignoreMissingPath } from "#lib/errors.ts";

export async function pathExists(path: string): Promise<boolean> {
  return (await stat(path).catch(ignoreMissingPath)) !== undefined;
}

/** Lists a directory. Returns an empty list if it does not exist, and rejects if it cannot be read. */
export async function listDirectory(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(ignoreMissingPath)) ?? [];
}
