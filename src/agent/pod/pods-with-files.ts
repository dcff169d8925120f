import { readdir } from "node:fs/promises";
import { ignoreMissing } from "#lib/errors.ts";

/** The uids of all pods with a directory in `podsDirectory`. That directory may not exist yet. */
export async function podsWithFiles(podsDirectory: string): Promise<readonly string[]> {
  const entries = (await readdir(podsDirectory, { withFileTypes: true }).catch(ignoreMissing)) ?? [];
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}
