/** Opens an entry of a listing, which a pod may have changed since, and reads everything but a large file's content. */
import type { BigIntStats } from "node:fs";
import { type FileHandle, readlink } from "node:fs/promises";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { kernelMs } from "#lib/dates.ts";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";
import type { Entry } from "../../../board/transfer/listing.ts";
import type { Attributes } from "../../../board/transfer/messages.ts";
import type { FileCalls } from "../file-calls.ts";
import { readAt, readSegments, type Segment } from "../file-segments.ts";
import { openEntry, openToRead, pathInOpenDirectory } from "../open-tree.ts";

const smallBytesMax = 64 * 1024;

export interface OpenEntry {
  readonly stats: BigIntStats;
  readonly attributes: Attributes;
  /** The target of a symbolic link; empty for other entries. */
  readonly target: Buffer;
  /** Returns the file's content; no segments unless the entry is a regular file. */
  segments(): AsyncIterable<Segment> | readonly Segment[];
  /** Whether the entry's size and ctime still match the listing. */
  isAsListed(): Promise<boolean>;
}

export interface OpenOptions {
  readonly calls: FileCalls;
  /** Owns the opened descriptors. */
  readonly stack: AsyncDisposableStack;
  /** Whether to flush the file first, so that every later write changes its times (see `FileCalls.settle`). */
  readonly settles: boolean;
}

/** Opens an entry of the listing. Returns undefined if the path is gone, or now names another file. */
export async function openListedEntry(
  parent: FileHandle,
  entry: Entry,
  { calls, stack, settles }: OpenOptions,
): Promise<OpenEntry | undefined> {
  const at = pathInOpenDirectory(parent, entry.path);
  const handle = stack.use(await openEntry(at));
  const stats = await handle?.stat({ bigint: true });
  if (handle === undefined || stats === undefined || !isSameEntry(stats, entry)) return undefined;
  const target = stats.isSymbolicLink() ? await readLinkTarget(at) : Buffer.alloc(0);
  if (target === undefined) return undefined;
  // Opened for reading only now, when the entry is known not to be a device or a FIFO.
  const file = stats.isFile() ? stack.use(await openToRead(descriptorPath(handle))) : undefined;
  if (file !== undefined && settles) await calls.waitForWrites(file);
  const attributes = attributesOf(stats, await calls.extendedAttributes(handle));
  const isAsListed = async () => isStillAsListed(await handle.stat({ bigint: true }), entry);
  const opened = { stats, attributes, target, isAsListed };
  if (file === undefined) return { ...opened, segments: () => [] };
  if (stats.size > smallBytesMax) return { ...opened, segments: () => readSegments(file, stats, calls) };
  const bytes = await readAt(file, Buffer.allocUnsafe(Number(stats.size)), 0);
  return { ...opened, segments: () => [{ index: 0, bytes }] };
}

/** Whether this is the listed entry, with the same size and ctime. */
export function isStillAsListed(stats: BigIntStats, entry: Entry): boolean {
  const hasSameTime = Math.abs(Number(stats.ctimeNs) / 1e6 - kernelMs(entry.changedMs)) < 0.01;
  return isSameEntry(stats, entry) && Number(stats.size) === entry.size && hasSameTime;
}

function isSameEntry(stats: BigIntStats, { inode, kind }: Entry): boolean {
  return String(stats.ino) === inode && stats.isFile() === (kind === "f") && stats.isDirectory() === (kind === "d");
}

function attributesOf({ uid, gid, mode, mtimeNs }: BigIntStats, extended: string): Attributes {
  const permissions = Number(mode) & 0o7777;
  return { uid: Number(uid), gid: Number(gid), permissions, modifiedNs: String(mtimeNs), extended };
}

/** Reads a symbolic link's target. Returns undefined if the path is no longer a link. */
function readLinkTarget(at: Buffer): Promise<Buffer | undefined> {
  return readlink(at, "buffer").catch((thrown: unknown) =>
    hasErrorCode(thrown, "EINVAL") ? undefined : ignoreMissingPath(thrown),
  );
}
