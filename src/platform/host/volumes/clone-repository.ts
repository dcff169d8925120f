/** Clones Git repositories as a user without any rights on the board. */
import { randomInt } from "node:crypto";
import { chown, lstat, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { CloneRepository } from "../../../agent/ports/files.ts";
import { OperationalError, UsageError } from "../../../lib/errors.ts";
import { type Command, endGroup, type ProcessOptions, startProcess } from "../child-process.ts";
import { underUsualUmask } from "./usual-umask.ts";

const timeoutMs = 300_000;
/** User ids that belong to nobody: systemd's range for dynamic users. */
const userIds = { min: 61_184, max: 65_519 };
const limits = ["--fsize=2147483648", "--cpu=300", "--core=0"];
/** No programs of the repository or the board, and no repositories of the board itself. */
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

/** Has the boot, so that what a power cut has left can be told from clones in progress, also without a clock. */
async function currentPrefix(): Promise<string> {
  const boot = await readFile("/proc/sys/kernel/random/boot_id", "utf8");
  return `${prefix}${boot.slice(0, 8)}-`;
}

/** Removes what clones have left that the end of an earlier boot interrupted. */
export async function removeInterruptedClones(): Promise<void> {
  const current = await currentPrefix();
  for (const name of await readdir(homes)) {
    if (!name.startsWith(prefix) || name.startsWith(current)) continue;
    const path = join(homes, name);
    // Anybody may write to this directory, under any name.
    const { uid } = await lstat(path);
    if (uid === 0 || (uid >= userIds.min && uid < userIds.max)) await rm(path, { recursive: true, force: true });
  }
}

export const cloneRepository: CloneRepository = async ({ repository, revision }, directory, signal) => {
  if (!/^(https?|git):\/\//.test(repository)) {
    throw new OperationalError("gitRepo volumes need a URL that begins with https://, http:// or git://");
  }
  // The user cannot enter the data directory. A copy as root follows, when no process of the user runs any more.
  const home = await mkdtemp(join(homes, await currentPrefix()));
  const user = randomInt(userIds.min, userIds.max);
  try {
    await chown(home, user, user);
    const place = join(home, "clone");
    const asUser = { uid: user, gid: user, cwd: home, signal };
    const git = (...args: readonly string[]) =>
      run(["prlimit", ...limits, ...underUsualUmask(["git", "-c", "core.hooksPath=/dev/null", ...args])], asUser);
    await git("clone", "--quiet", "--template=", "--no-recurse-submodules", "--", repository, place);
    if (revision !== undefined) await git("-C", place, "checkout", "--quiet", revision, "--");
    const copy = ["cp", "--recursive", "--no-dereference", "--preserve=mode,timestamps,links"] as const;
    await run([...copy, `${place}/.`, directory], { cwd: home, signal });
    // It is cloned once in the life of the pod, so a power cut must not leave empty files.
    await run(["sync", "--file-system", directory], { cwd: home, signal });
  } finally {
    await rm(home, { recursive: true, force: true });
  }
};

async function run(command: Command, options: ProcessOptions & { readonly cwd: string }): Promise<void> {
  const env = { ...settings, HOME: options.cwd, PATH: "/usr/local/bin:/usr/bin:/bin" };
  const { child, ended } = startProcess(command, {
    ...options,
    env,
    timeoutMs,
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const { status, killedBy, error: cause, stderr } = await ended;
  endGroup(child);
  if (cause !== undefined)
    throw new UsageError("The program prlimit is missing; install it with: apt-get install util-linux", { cause });
  if (status === 0) return;
  if (options.signal?.aborted) throw new OperationalError("it was interrupted");
  throw new OperationalError(killedBy === undefined ? reasonOf(status, stderr) : "it took too long, or is too large");
}

function reasonOf(status: number | undefined, stderr: string): string {
  if (status === 127) return "git is missing on this board; install it with: apt-get install git";
  // git exits with 128 for every failure, so the text decides.
  if (/could not read (Username|Password)|Authentication failed/i.test(stderr)) {
    return "the repository asks for a password, which a gitRepo volume cannot have; clone it in an init container that has a Secret";
  }
  const lines = stderr.split("\n").filter((line) => line !== "");
  const reason = lines.find((line) => /^(fatal|error): /.test(line)) ?? lines.at(-1) ?? "git failed";
  return reason.replace(/^(fatal|error): /, "");
}
