/** The builds of bramble that a lab's board can run: this checkout's, or that of an earlier commit. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { messageOf, UsageError } from "#lib/errors.ts";

const run = promisify(execFile);
const repository = join(import.meta.dirname, "../..");
export const buildsDirectory = "/var/cache/bramble-builds";

/** The build in this checkout's `dist`. */
export const ownBuild = "checkout";
/** This checkout's source, without a build. Every other build is named by its commit. */
const sourceBuild = "source";

/** The `bramble` command of a build that `makeBuild` has returned. */
export function programOf(build: string): string {
  if (build === sourceBuild) return join(import.meta.dirname, "bramble-from-source.sh");
  return join(rootOf(build), "scripts/bramble");
}

/** The starter that a package of this build installs. A fleet's upgrade does not replace it. */
export function starterOf(build: string): string {
  return join(rootOf(build), "packaging/starter");
}

function rootOf(build: string): string {
  return build === ownBuild || build === sourceBuild ? repository : join(buildsDirectory, build);
}

/**
 * Builds a commit with the packages of its own lock file, unless the machine has that build, and returns the build's name.
 * Several processes may ask at once. Throws `UsageError` where git does not know `revision`.
 */
export async function makeBuild(revision: string, say: (line: string) => void = () => {}): Promise<string> {
  if (revision === ownBuild || revision === sourceBuild) return revision;
  const commit = await commitOf(revision);
  const root = join(buildsDirectory, commit);
  if (existsSync(`${root}.ready`)) return commit;
  say(`building ${revision} in ${root}`);
  try {
    await run(join(import.meta.dirname, "make-build.sh"), [repository, commit, root]);
  } catch (cause) {
    throw new Error(`cannot build ${revision}: ${messageOf(cause)}`, { cause });
  }
  return commit;
}

/**
 * Lets the source in a build's folder run, and returns the Node for it. An earlier build keeps only the packages that its bundle
 * needs, and this checkout's may be too new for it.
 */
export async function prepareSource(root: string): Promise<string> {
  if (root.startsWith(buildsDirectory)) {
    const install = "npm install --include=dev --no-save --ignore-scripts --no-audit --no-fund --prefer-offline";
    await run("flock", [`${root}.lock`, ...install.split(" ")], { cwd: root });
  }
  return join(root, "node_modules/node/bin/node");
}

async function commitOf(revision: string): Promise<string> {
  try {
    const args = ["rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`];
    return (await run("git", args, { cwd: repository })).stdout.trim();
  } catch (cause) {
    throw new UsageError(`This checkout has no commit '${revision}': in a shallow clone, run git fetch --unshallow`, {
      cause,
    });
  }
}
