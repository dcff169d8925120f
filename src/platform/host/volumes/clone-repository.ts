/** Clones Git repositories as a user without any rights on the board. */

import { randomInt } from "node:crypto";
import { chown, lstat, mkdtempDisposable, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { CloneRepository } from "#agent/ports/files.ts";
import { OperationalError, UsageError } from "#lib/errors.ts";
import { type Command, killProcessGroup, type ProcessOptions, startProcess } from "../child-process.ts";
import { configuredProxies, proxyEnvironment } from "../proxy-environment.ts";
import { withStandardUmask } from "./usual-umask.ts";

const timeoutMs = 300_000;
/** User ids that belong to nobody: systemd's range for dynamic users. */
const userIds = { min: 61_184, max: 65_519 };
const limits = ["--fsize=2147483648", "--cpu=300", "--core=0"];
/** Git's environment: ignores the board's git configuration, never prompts, and forbids local repositories. */
const settings = {
  GIT_CONFIG_NOSYSTEM: "1",
  GIT_CONFIG_GLOBAL: "/dev/null",
  GIT_ALLOW_PROTOCOL: "https:http:git",
  GIT_TERMINAL_PROMPT: "0",
  GIT_ASKPASS: "/bin/false",
  GIT_COMMITTER_NAME: "bramble",
  GIT_COMMITTER_EMAIL: "bramble@localhost",
  LC_ALL: "C",
};

const homes = "/var/tmp";
const prefix = "bramble-git-";

/** Returns the directory prefix for this boot. Its boot id tells running clones from leftovers of a power cut. */
async function currentPrefix(): Promise<string> {
  const boot = await readFile("/proc/sys/kernel/random/boot_id", "utf8");
  return `${prefix}${boot.slice(0, 8)}-`;
}

/** Removes the directories of clones that a reboot or power cut interrupted. */
export async function removeInterruptedClones(): Promise<void> {
  const current = await currentPrefix();
  for (const name of await readdir(homes)) {
    if (!name.startsWith(prefix) || name.startsWith(current)) continue;
    const path = join(homes, name);
    // Check the owner, because any user can create files with any name in this directory.
    const { uid } = await lstat(path);
    if (uid === 0 || (uid >= userIds.min && uid < userIds.max)) await rm(path, { recursive: true, force: true });
  }
}

export const cloneRepository: CloneRepository = async ({ repository, revision }, directory, signal) => {
  if (!/^(https?|git):\/\//.test(repository)) {
    throw new OperationalError("gitRepo volumes need a URL that begins with https://, http:// or git://");
  }
  // Clones in /var/tmp, as the unprivileged user cannot enter the data directory. Root copies the result afterwards.
  await using temporary = await mkdtempDisposable(join(homes, await currentPrefix()));
  const home = temporary.path;
  const user = randomInt(userIds.min, userIds.max);
  await chown(home, user, user);
  const place = join(home, "clone");
  const asUser = { uid: user, gid: user, cwd: home, signal };
  const git = (...args: readonly string[]) =>
    runCloneStep(
      ["prlimit", ...limits, ...withStandardUmask(["git", "-c", "core.hooksPath=/dev/null", ...args])],
      asUser,
    );
  await git("clone", "--quiet", "--template=", "--no-recurse-submodules", "--", repository, place);
  if (revision !== undefined) await git("-C", place, "checkout", "--quiet", revision, "--");
  const copy = ["cp", "--recursive", "--no-dereference", "--preserve=mode,timestamps,links"] as const;
  await runCloneStep([...copy, `${place}/.`, directory], { cwd: home, signal });
  // The repository is cloned only once per pod, so a power cut must not leave empty files.
  await runCloneStep(["sync", "--file-system", directory], { cwd: home, signal });
};

async function runCloneStep(command: Command, options: ProcessOptions & { readonly cwd: string }): Promise<void> {
  const env = {
    ...settings,
    ...(configuredProxies() && proxyEnvironment()),
    HOME: options.cwd,
    PATH: "/usr/local/bin:/usr/bin:/bin",
  };
  const { child, ended } = startProcess(command, {
    ...options,
    env,
    timeoutMs,
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const { status, killedBy, error: cause, stderr } = await ended;
  killProcessGroup(child);
  if (cause !== undefined)
    throw new UsageError("The program prlimit is missing; install it with: apt-get install util-linux", { cause });
  if (status === 0) return;
  if (options.signal?.aborted) throw new OperationalError("it was interrupted");
  throw new OperationalError(
    killedBy === undefined ? describeGitFailure(status, stderr) : "it took too long, or is too large",
  );
}

function describeGitFailure(status: number | undefined, stderr: string): string {
  if (status === 127) return "git is missing on this board; install it with: apt-get install git";
  // git exits with 128 for every failure, so the text decides.
  if (/could not read (Username|Password)|Authentication failed/i.test(stderr)) {
    return "the repository asks for a password, which a gitRepo volume cannot have; clone it in an init container that has a Secret";
  }
  const lines = stderr.split("\n").filter((line) => line !== "");
  const reason = lines.find((line) => /^(fatal|error): /.test(line)) ?? lines.at(-1) ?? "git failed";
  return reason.replace(/^(fatal|error): /, "");
}
