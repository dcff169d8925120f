/**
 * The newest good version of each manifest, on the board's disk. So pods start after a power cut although the URL of
 * their manifest does not answer, and go on while somebody edits a file. `bramble status` reads the problems.
 */
import { readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { makeDirectories } from "../volumes/make-path.ts";

const keptSchema = z.object({
  manifests: z.array(z.object({ place: z.string(), name: z.string(), documents: z.array(z.unknown()) })),
  problems: z.array(z.object({ path: z.string(), reason: z.string() })),
});
export type KeptManifests = z.infer<typeof keptSchema>;

function keptManifestsPath(dataDir: string): string {
  return join(dataDir, "static-pods.json");
}

/** Reads the saved manifests. Returns empty lists if the file is missing, and throws if it is unreadable. */
export async function readKeptManifests(dataDir: string): Promise<KeptManifests> {
  const path = keptManifestsPath(dataDir);
  try {
    return keptSchema.parse(JSON.parse(await readFile(path, "utf8")));
  } catch (cause) {
    if (hasErrorCode(cause, "ENOENT")) return { manifests: [], problems: [] };
    throw new Error(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}

/** Returns a line `<path>: <reason>` for each static pod manifest that has a problem. */
export async function staticPodProblems(dataDir: string): Promise<readonly string[]> {
  const { problems } = await readKeptManifests(dataDir);
  return problems.map(({ path, reason }) => `${path}: ${reason}`);
}

/** Saves the manifests in a file that only root can read, because they may hold passwords. */
export async function writeKeptManifests(dataDir: string, kept: KeptManifests): Promise<void> {
  const path = keptManifestsPath(dataDir);
  await makeDirectories(dirname(path));
  await writeFile(`${path}.new`, JSON.stringify(kept), { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}
