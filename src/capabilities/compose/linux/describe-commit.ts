/** Describes the git commit of a project's folder. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { finishProcess, startProcess } from "#platform/host/child-process.ts";

const timeoutMs = 10_000;
const outputBytesMax = 4_096;

/** Returns the last commit that has changed the folder. Undefined outside a repository, and without git. */
export async function describeCommit(folder: string): Promise<string | undefined> {
  const commit = isInRepository(folder) && (await runGit(folder, "log", "-1", "--no-show-signature", "--format=%h %s"));
  if (!commit) return undefined;
  const isDirty = (await runGit(folder, "status", "--porcelain")) !== "";
  return isDirty ? commit.replace(/^\S+/, "$&-dirty") : commit;
}

function isInRepository(folder: string): boolean {
  return existsSync(join(folder, ".git")) || (dirname(folder) !== folder && isInRepository(dirname(folder)));
}

async function runGit(folder: string, ...words: readonly string[]): Promise<string | undefined> {
  const started = startProcess(["git", "--no-optional-locks", "-C", folder, ...words, "--", "."], { timeoutMs });
  const { status, output } = await finishProcess(started, undefined, outputBytesMax);
  return status === 0 ? output.toString().trim() : undefined;
}
