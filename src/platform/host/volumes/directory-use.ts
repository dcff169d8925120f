/** Measures the disk use of a directory with du(1). */
import { readdir, readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import pLimit from "p-limit";
import type { DiskUse } from "#agent/ports/machine.ts";
import { CommandError, runCommand, runLongCommand } from "../run-command.ts";
import { isBelow, mountsBelow, parseMountTable } from "./mount-table.ts";

/** Limits concurrent `du` runs, so that measuring all pods does not start a hundred at once. */
const counts = pLimit(2);

/** Measures a directory's bytes and inodes, excluding mounts below it. A missing directory counts as 0. */
export async function directoryUse(directory: string): Promise<DiskUse> {
  const root = await realpath(directory).catch(() => undefined);
  if (root === undefined) return { bytes: 0, inodes: 0 };
  const mounts = mountsBelow(root, parseMountTable(await readFile("/proc/self/mountinfo", "utf8")));
  const places = await pathsExcludingMounts(
    root,
    mounts.map(({ path }) => path),
  );
  const [bytes, inodes] = await Promise.all([sumDiskUse(places, "--block-size=1"), sumDiskUse(places, "--inodes")]);
  return { bytes, inodes };
}

/** Measures a directory for display; may take an hour. Skips unreadable files, and rejects if du prints no total. */
export async function directoryBytes(directory: string): Promise<number> {
  const counting = runLongCommand(["du", "--summarize", "--one-file-system", "--block-size=1", "--", directory]);
  // du fails if a file cannot be read, although it prints a total.
  const text = await counting.catch((thrown: unknown) => {
    if (thrown instanceof CommandError && thrown.stdout !== "") return thrown.stdout;
    throw thrown;
  });
  return Number.parseInt(text, 10);
}

/**
 * Lists the paths that cover `directory` without the `mounts` below it. Even with `--one-file-system` or `--exclude`,
 * du accesses mount points, and hangs on a dead NFS server. Also, a mounted claim is not the pod's own use.
 */
export async function pathsExcludingMounts(directory: string, mounts: readonly string[]): Promise<readonly string[]> {
  if (!mounts.some((path) => isBelow(path, directory))) return [directory];
  const entries = (await readdir(directory).catch(() => [])).map((name) => join(directory, name));
  const places = entries.filter((path) => !mounts.includes(path)).map((path) => pathsExcludingMounts(path, mounts));
  return (await Promise.all(places)).flat();
}

async function sumDiskUse(places: readonly string[], unit: string): Promise<number> {
  if (places.length === 0) return 0;
  const options = ["--summarize", "--one-file-system", unit] as const;
  // Runs du directly: at the time limit, a shell would be killed and leave du running.
  const counting = counts(() => runCommand(["du", ...options, "--", ...places]));
  // Files may vanish while they are counted, which makes du fail although it has an answer. A slow disk must not keep
  // the board from freeing space, so directories that take too long are left out.
  const text = await counting.catch((thrown: unknown) => (thrown instanceof CommandError ? thrown.stdout : ""));
  return Array.from(text.matchAll(/^\d+/gm), ([amount]) => Number(amount)).reduce((total, each) => total + each, 0);
}
