/**
 * Reaches a path in a claim's directory. Each name is opened below the descriptor of the folder before it, and no link
 * is followed. So a pod that swaps links meanwhile cannot lead the board out of the claim.
 */
import type { BigIntStats } from "node:fs";
import { chmod, chown, type FileHandle, lstat, mkdir, readlink } from "node:fs/promises";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { contentVersion } from "#lib/content-version.ts";
import { ignoreCodes, ignoreMissingPath, UsageError } from "#lib/errors.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import { type FileEntry, noFileVersion } from "../../contract/files/file-messages.ts";
import { nameText, pathText } from "../../contract/files/file-path.ts";
import { openDirectory, openEntry } from "../copier/open-tree.ts";

/** A name in an open folder. */
export class LocatedName implements AsyncDisposable {
  readonly folder: FileHandle;
  /** A path for calls that do not follow a last link. */
  readonly at: Buffer;

  constructor(folder: FileHandle, name: Uint8Array) {
    this.folder = folder;
    this.at = pathInFolder(folder, name);
  }

  /** Undefined if the folder has no such name. */
  stat(): Promise<BigIntStats | undefined> {
    return lstat(this.at, { bigint: true }).catch(ignoreMissingPath);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.folder.close();
  }
}

/**
 * Opens the folders of a path, whose last name need not exist. Returns undefined if a folder is missing, unless
 * `makesFolders`. Throws `UsageError` if one of them is a link, a file or another file system.
 */
export async function locateName(
  directory: string,
  names: readonly Uint8Array[],
  { makesFolders = false } = {},
): Promise<LocatedName | undefined> {
  let folder = await openDirectory(directory);
  for (let depth = 1; folder !== undefined && depth < names.length; depth += 1) {
    await using located = new LocatedName(folder, names[depth - 1] ?? dot);
    folder = await enterFolder(located, pathText(names.slice(0, depth)), makesFolders);
  }
  return folder && new LocatedName(folder, names.at(-1) ?? dot);
}

const dot = Buffer.from(".");

async function enterFolder(located: LocatedName, path: string, makesFolder: boolean): Promise<FileHandle | undefined> {
  const isNew = makesFolder && (await mkdir(located.at, 0o700).then(() => true, ignoreCodes("EEXIST")));
  await using stack = new AsyncDisposableStack();
  const opened = await reachEntry(located, path, stack);
  if (opened === undefined) return undefined;
  if (!opened.stats.isDirectory()) throw await wrongKindError(located, opened.stats, path, "folder");
  if (isNew) {
    const { uid, gid, mode } = await located.folder.stat();
    await chown(descriptorPath(opened.handle), uid, gid);
    await chmod(descriptorPath(opened.handle), mode & 0o7777);
    await syncFolder(located.folder);
  }
  stack.move();
  return opened.handle;
}

export interface ReachedEntry {
  /** Refers to the entry without opening it, so a FIFO does not block and a device does nothing. */
  readonly handle: FileHandle;
  readonly stats: BigIntStats;
}

/** The entry stays open until `stack` is disposed of. Throws `UsageError` for a mount point. */
export async function reachEntry(
  located: LocatedName,
  path: string,
  stack: AsyncDisposableStack,
): Promise<ReachedEntry | undefined> {
  const handle = stack.use(await openEntry(located.at));
  if (handle === undefined) return undefined;
  const stats = await handle.stat({ bigint: true });
  if (stats.dev !== (await located.folder.stat({ bigint: true })).dev)
    throw new UsageError(`another file system is mounted at ${path}: reach it through a pod, with \`bramble cp\``);
  return { handle, stats };
}

export function pathInFolder(folder: FileHandle, name: Uint8Array): Buffer {
  return Buffer.concat([Buffer.from(`${descriptorPath(folder)}/`), name]);
}

export function syncFolder(folder: FileHandle): Promise<void> {
  return syncDirectory(descriptorPath(folder));
}

export async function describeEntry(at: Buffer, name: Uint8Array, stats: BigIntStats): Promise<FileEntry> {
  return {
    name: nameText(name),
    kind: kindOf(stats),
    bytes: Number(stats.size),
    mode: Number(stats.mode) & 0o7777,
    uid: Number(stats.uid),
    gid: Number(stats.gid),
    modifiedMs: Number(stats.mtimeMs),
    version: versionOf(stats),
    target: stats.isSymbolicLink() ? await readTarget(at) : undefined,
  };
}

export function kindOf(stats: BigIntStats): FileEntry["kind"] {
  if (stats.isFile()) return "file";
  if (stats.isDirectory()) return "folder";
  return stats.isSymbolicLink() ? "link" : "other";
}

/** Leaves out the ctime, which changes when a restarting container only sets the file's owner again. */
export function versionOf(stats: BigIntStats | undefined): string {
  return stats === undefined ? noFileVersion : contentVersion(`${stats.ino} ${stats.size} ${stats.mtimeNs}`);
}

export function missingError(path: string): UsageError {
  return new UsageError(`${path} is not in the claim: paths begin at the claim's top, not at the container's`);
}

export async function wrongKindError(
  { at }: LocatedName,
  stats: BigIntStats,
  path: string,
  wanted: "file" | "folder",
): Promise<UsageError> {
  switch (kindOf(stats)) {
    case "link":
      return new UsageError(
        `${path} is a link to ${await readTarget(at)}, and links are not followed: use its target's path in the claim, or remove it`,
      );
    case "other":
      return new UsageError(`${path} is a FIFO, a socket or a device, and not a ${wanted}: it can only be removed`);
    case "file":
      return new UsageError(`${path} is a file, and not a folder: check the path`);
    case "folder":
      return new UsageError(`${path} is a folder: name a file in it`);
  }
}

/** Bounds the size of a listing. */
const targetBytesMax = 255;

async function readTarget(at: Buffer): Promise<string> {
  // A pod may have replaced the link meanwhile.
  const target = (await readlink(at, "buffer").catch(ignoreCodes("ENOENT", "EINVAL"))) ?? Buffer.alloc(0);
  return nameText(target.subarray(0, targetBytesMax)) + (target.length > targetBytesMax ? "…" : "");
}
