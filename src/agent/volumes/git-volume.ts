/** Volumes that begin as a copy of a Git repository. */
import { rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Volume } from "#api/kinds/volume.ts";
import { messageOf } from "#lib/errors.ts";
import type { CloneRepository } from "../ports/files.ts";
import { makeDirectory } from "./make-path.ts";
import { pathExists } from "./path-exists.ts";
import { failedMountError } from "./volume-files.ts";

interface Cloning {
  readonly cloneRepository?: CloneRepository | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Clones the repository once in the pod's life. It clones into a temporary directory, and renames that when done. */
export async function prepareGitVolume(
  directory: string,
  { repository, revision, directory: name = "" }: NonNullable<Volume["gitRepo"]>,
  { cloneRepository: clone, signal }: Cloning,
): Promise<string> {
  if (await pathExists(directory)) return directory;
  if (clone === undefined) throw failedMountError("this board cannot clone Git repositories");
  const aside = join(dirname(directory), `.cloning-${basename(directory)}`);
  await rm(aside, { recursive: true, force: true });
  await makeDirectory(aside, 0o755);
  const place = join(aside, name === "" ? defaultCloneName(repository) : name);
  try {
    await makeDirectory(dirname(place), 0o755);
    await clone({ repository, revision }, place, signal);
  } catch (thrown) {
    await rm(aside, { recursive: true, force: true });
    throw failedMountError(`cannot clone ${withoutPassword(repository)}: ${messageOf(thrown)}`, thrown);
  }
  await rename(aside, directory);
  return directory;
}

/** Returns the directory name that `git clone` would choose. */
function defaultCloneName(repository: string): string {
  const [path = ""] = repository.replace(/\/+$/, "").split(/[?#]/);
  return basename(path.replace(/\/?\.git$/, "")).replace(/^.*:/, "") || "repository";
}

function withoutPassword(repository: string): string {
  return repository.replace(/\/\/[^/@]*@/, "//");
}
