/**
 * The logs of removed containers: hard links to the engine's files, so that no line is written twice. The path holds
 * all metadata: `<namespace>/<resource>/<workload>/<pod>/<container>_<run>_<start>_<end>_<exit code>_<part>.log`.
 * If the pod's creation is known, that path is a directory with the file `<pod's creation>[_<version>].log`.
 */
import { link, readdir, stat } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import type { PodOwner } from "#api/rules/pod-owner.ts";
import { type KernelDate, kernelDate, kernelMs } from "#lib/dates.ts";
import { ignoreCodes, ignoreMissing } from "#lib/errors.ts";
import type { BoardRun } from "#protocol/log-runs.ts";
import { makeDirectories } from "../volumes/make-path.ts";
import type { LoggedContainer } from "./logged-container.ts";

export interface KeptFile extends BoardRun {
  readonly path: string;
  readonly namespace: string;
  readonly owner: PodOwner;
}

export interface SizedFile extends KeptFile {
  readonly bytes: number;
  /** The time at which the log's container was removed. */
  readonly keptMs: KernelDate;
}

const blockBytes = 4_096;
/** A log has a directory, and so have its pod and its Job. Logs that share some of them are counted a little too large. */
const directoriesOfLog = 3;

/** The disk space of a kept log of this size, with its directories. */
export function occupiedBytes(size: number): number {
  return (Math.ceil(size / blockBytes) + directoriesOfLog) * blockBytes;
}

/** Returns the path of a kept log file. Part 0 holds the older lines, part 1 the newer ones. */
export function keptPath(root: string, logged: LoggedContainer, part: 0 | 1, now: KernelDate): string {
  const { namespace, owner, pod, container, run, startMs, endMs = kernelMs(now), exitCode = "" } = logged;
  const name = [container, run, Math.round(startMs), Math.round(endMs), exitCode, part].join("_");
  const path = join(root, namespace, owner.resource, owner.name, pod, `${name}.log`);
  const version = logged.version === undefined ? "" : `_${logged.version}`;
  return logged.podCreatedMs === undefined ? path : join(path, `${logged.podCreatedMs}${version}.log`);
}

/** Hard-links a log file, and returns the disk space that it uses. Skips an empty or missing file. */
export async function keepFile(source: string, target: string): Promise<number> {
  const { size = 0 } = (await stat(source).catch(() => undefined)) ?? {};
  if (size === 0) return 0;
  await makeDirectories(dirname(target), 0o700);
  await link(source, target).catch(ignoreCodes("EEXIST"));
  return occupiedBytes(size);
}

/** Lists the saved logs of one namespace, or of all. The files of one container run are listed oldest first. */
export async function listKeptFiles(root: string, namespace = ""): Promise<KeptFile[]> {
  if (!/^[a-z0-9-]*$/.test(namespace)) return [];
  const paths = await Array.fromAsync(walkFiles(join(root, namespace)));
  return paths.sort().flatMap((path) => parsePath(root, path) ?? []);
}

/** Node's recursive `readdir` would fail as a whole when a clean-up removes one directory meanwhile. */
async function* walkFiles(directory: string): AsyncGenerator<string> {
  for (const entry of (await readdir(directory, { withFileTypes: true }).catch(ignoreMissing)) ?? []) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) yield* walkFiles(path);
    else if (entry.isFile()) yield path;
  }
}

export async function addFileSizes(files: readonly KeptFile[]): Promise<SizedFile[]> {
  const sized: SizedFile[] = [];
  for (const file of files) {
    const found = await stat(file.path).catch(() => undefined);
    if (found !== undefined)
      sized.push({ ...file, bytes: occupiedBytes(found.size), keptMs: kernelDate(found.ctimeMs) });
  }
  return sized;
}

function parsePath(root: string, path: string): KeptFile | undefined {
  const [namespace = "", resource = "", name = "", pod = "", file = "", inner = ""] = relative(root, path).split("/");
  const [, container, run = "", start, end, code] = /^([^_]+)_(\w{12})_(\d+)_(\d+)_(-?\d*)_[01]\.log$/.exec(file) ?? [];
  if (container === undefined) return undefined;
  const [, created, version] = /^(\d+)(?:_(.+))?\.log$/.exec(inner) ?? [];
  return {
    path,
    namespace,
    owner: { resource, name },
    pod,
    container,
    run,
    startMs: Number(start),
    endMs: Number(end),
    ...(created !== undefined && { podCreatedMs: Number(created) }),
    ...(version !== undefined && { version }),
    ...(code !== "" && { exitCode: Number(code) }),
  };
}
