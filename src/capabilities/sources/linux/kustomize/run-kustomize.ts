/** Runs the program `kustomize` on a private copy of a kustomization's files. */

import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join, relative, sep } from "node:path";
import type { ObjectInFile } from "#api/rules/manifests/placed-object.ts";
import { objectsOfFile } from "#api-machinery/manifests/objects-of-file.ts";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Command, finishProcess, type ProcessEnd, startProcess } from "#platform/host/child-process.ts";
import { searchPath } from "#platform/host/run-command.ts";
import { SourceError } from "../../leader/ports.ts";
import { limits, tooLargeError } from "../manifest-tree.ts";
import type { KustomizeInput } from "./collect-files.ts";

export interface KustomizeRun {
  /** The program's name or path. */
  readonly program: string;
  /** The folder for the copy, which may have secrets. It is created if it is missing. */
  readonly scratch: string;
  /** Whether to run the program in the sandbox, which needs root on Linux. */
  readonly isSandboxed: boolean;
  /** The decrypter of the input's files. Kustomize's messages may quote their values. */
  readonly decrypter: FileDecrypter;
}

const timeoutMs = 100_000;
const memoryMb = 512;
/** Kustomize ends with 1 after a mistake in its files, so the sandbox reports its own failure with this status. */
const sandboxFailed = 125;

/**
 * Replaces the root of a new mount namespace by one with only the copy, the system's libraries and three programs.
 * It uses `pivot_root` and no user namespace, because Bramble's service may use neither `chroot` nor those.
 */
const sandboxScript = `
trap 'exit ${sandboxFailed}' EXIT
umask 022
mkdir root
mount -t tmpfs -o mode=755 kustomize root
cp -R repository root/
chmod -R a+rX root/repository
for folder in /lib /lib64 /usr/lib; do
  [ -d $folder ] || continue
  mkdir -p root$folder
  mount --bind -o ro $folder root$folder
done
mkdir root/bin root/old root/proc
# Only umount needs /proc, and removes it together with the old root.
mount --rbind /proc root/proc
for name in umount setpriv kustomize; do
  # Only the system's own umount and setpriv are sure to find their libraries in the new root.
  if [ $name = kustomize ]; then program=$(command -v "$1"); else program=$(PATH=/usr/bin:/bin; command -v $name); fi
  touch root/bin/$name
  mount --bind -o ro "$program" root/bin/$name
done
cd root
pivot_root . old
cd /
/bin/umount --no-mtab --no-canonicalize --lazy /old /proc
exec /bin/setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs --pdeathsig=KILL /bin/kustomize build "/repository/$2"
`;

/** Builds the objects. They have the kustomization as their place. Throws `UsageError` or `SourceError`. */
export async function runKustomize(input: KustomizeInput, run: KustomizeRun): Promise<ObjectInFile[]> {
  await mkdir(run.scratch, { recursive: true });
  const cwd = await realpath(await mkdtemp(join(run.scratch, "bramble-kustomize-")));
  try {
    const copy = join(cwd, "repository");
    await writeCopy(copy, input);
    const env = { PATH: run.isSandboxed ? searchPath() : process.env["PATH"], GOMAXPROCS: "1" };
    const started = startProcess(buildCommand(run, copy, input.folder), { cwd, env, timeoutMs, keepsStderrEnd: true });
    const end = await finishProcess(started, undefined, limits.allObjectsBytes, started.stop);
    const stderr = run.decrypter.hideSecrets(end.stderr);
    if (end.status !== 0 || end.isStopped)
      throw explainFailure(input.path, { ...end, stderr }, run.isSandboxed ? "/repository" : copy);
    if (end.output.length === 0) return [];
    const built = objectsOfFile({ path: `Kustomize's output for ${input.path}`, bytes: end.output });
    const objects = await Promise.all(
      Array.from(built, ({ object }) => run.decrypter.decryptSecretData(object, input.path)),
    );
    return objects.map((object) => ({ object, file: input.path, lines: "[1]" }));
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}

function buildCommand({ program, isSandboxed }: KustomizeRun, copy: string, folder: string): Command {
  if (!isSandboxed) return [program, "build", join(copy, folder)];
  const resourceLimits = [`--data=${memoryMb * 2 ** 20}`, "--core=0"];
  return [
    "prlimit",
    ...resourceLimits,
    "unshare",
    "--mount",
    "--net",
    "sh",
    "-ec",
    sandboxScript,
    "sh",
    program,
    folder,
  ];
}

async function writeCopy(copy: string, { files, links }: KustomizeInput): Promise<void> {
  // Outer links come first, because the paths of other links and of files may lead through them.
  for (const [path, target] of [...links].sort(([one], [other]) => one.length - other.length)) {
    const link = join(copy, path);
    await mkdir(join(copy, target), { recursive: true });
    await mkdir(dirname(link), { recursive: true });
    await symlink(relative(await realpath(dirname(link)), join(copy, target)) || ".", link, "junction");
  }
  for (const [path, bytes] of files) {
    await mkdir(dirname(join(copy, path)), { recursive: true });
    await writeFile(join(copy, path), bytes);
  }
}

function explainFailure(path: string, end: ProcessEnd, copy: string): Error {
  const { status, killedBy, error, stderr, isLate, isStopped } = end;
  if (isLate) return tooLargeError(`${path} takes Kustomize more than ${timeoutMs / 1_000} s`);
  if (isStopped) return tooLargeError(`${path} makes more than 16 MB of objects`);
  if (status === 2) return tooLargeError(`${path} makes Kustomize crash, or need more than ${memoryMb} MB of memory`);
  const [, mistake] = /^Error: (.*)/ms.exec(stderr) ?? [];
  if (status === 1 && mistake !== undefined) {
    // The message repeats itself for each enclosing kustomization, and ends with the cause.
    const cause = mistake
      .replaceAll(copy + sep, "")
      .replaceAll(copy, ".")
      .trim()
      .slice(-600);
    return new UsageError(`${path}: Kustomize refuses it: ${toOneLine(cause)}`);
  }
  const why = error?.message ?? killedBy ?? stderr.trim();
  return new SourceError(
    "Unreachable",
    `Kustomize could not be run for ${path} (${toOneLine(why, 200)}): check the program \`kustomize\` and the free memory`,
  );
}
