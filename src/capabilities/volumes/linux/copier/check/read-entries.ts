/** Reads entries in full, on either board, and computes checksums of their content and attributes. */
import { createHash } from "node:crypto";
import { type BigIntStats, constants } from "node:fs";
import { type FileHandle, lstat, open, readlink } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { descriptorPath, pathOnly } from "#agent/volumes/held-path.ts";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";
import { blockBytes } from "../../../board/transfer/block-hashes.ts";
import type { Entry } from "../../../board/transfer/listing.ts";
import { clampToPortableSeconds, type Reading, statusChecksum, unreadable } from "../../../board/transfer/seal.ts";
import { isVolumePath, parentPath } from "../../../board/transfer/volume-path.ts";
import type { FileCalls } from "../file-calls.ts";
import { readSegments } from "../file-segments.ts";
import { OpenTree, openEntry, openToRead, pathInOpenDirectory } from "../open-tree.ts";
import { entriesAtOnce, Overlap } from "../overlap.ts";
import { isStillAsListed } from "../source/open-entry.ts";
import type { Place } from "../target/place.ts";

const smallBytesMax = 64 * 1024;
const zeros = Buffer.alloc(blockBytes);

export interface Reader {
  readonly calls: FileCalls;
  readonly signal: AbortSignal;
  /** Called with the number of bytes read. May delay the reader, to limit its rate. */
  pace(bytes: number): Promise<void> | void;
}

/** How to read a file: `disk` bypasses the page cache, which could hide a bad block; `status` reads only metadata. */
export type Depth = "disk" | "cache" | "status";

/** Reads the metadata and checksum of each listed file in the copy; undefined for a missing file. */
export async function readCopyEntries(
  place: Place,
  entries: readonly Entry[],
  reader: Reader,
  depth: Depth,
): Promise<readonly (Reading | undefined)[]> {
  if (entries.length === 0) return [];
  await using root = await open(place.files, pathOnly | constants.O_DIRECTORY);
  const failed = { mark: 0, sum: unreadable, isLinkedRight: true };
  return await readEachEntry(root, entries, reader, failed, async (entry, handle, at) => {
    const stats = await handle.stat({ bigint: true });
    const sum = depth === "status" ? "" : await checksumEntry(handle, at, stats, reader, depth);
    return {
      mark: statusChecksum(formatStatusLine(entry.path, stats)),
      sum,
      isLinkedRight: await hasExpectedHardLinks(place, entry, stats),
    };
  });
}

/** Returns one checksum for each entry, or undefined where the entry has changed since it was listed. */
export function checksumSourceEntries(
  root: FileHandle,
  entries: readonly Entry[],
  reader: Reader,
): Promise<readonly (string | undefined)[]> {
  return readEachEntry(root, entries, reader, unreadable, async (entry, handle, at) => {
    const stats = await handle.stat({ bigint: true });
    if (!isStillAsListed(stats, entry)) return undefined;
    // Reads through the page cache, because the pods work with the cached content.
    const sum = await checksumEntry(handle, at, stats, reader, "cache");
    return isStillAsListed(await handle.stat({ bigint: true }), entry) ? sum : undefined;
  });
}

/** Reads the small entries of one directory concurrently. `failed` is the result for an unreadable entry. */
async function readEachEntry<T>(
  root: FileHandle,
  entries: readonly Entry[],
  { signal, pace }: Reader,
  failed: T,
  read: (entry: Entry, handle: FileHandle, at: Buffer) => Promise<T | undefined>,
): Promise<readonly (T | undefined)[]> {
  const results = new Map<Entry, T | undefined>();
  const readOne = async (entry: Entry, locating: Promise<FileHandle | undefined>) => {
    try {
      const parent = await locating;
      const at = parent && pathInOpenDirectory(parent, entry.path);
      await using handle = at && (await openEntry(at));
      results.set(entry, at && handle && (await read(entry, handle, at)));
    } catch (thrown) {
      // Ignores EINVAL and missing paths, because a symbolic link may be replaced while it is read.
      if (isDiskDamageError(thrown)) results.set(entry, failed);
      else if (!hasErrorCode(thrown, "EINVAL")) ignoreMissingPath(thrown);
    }
  };
  await using tree = new OpenTree(root);
  const valid = entries.filter(({ path }) => isVolumePath(path));
  for (const siblings of Map.groupBy(valid, ({ path }) => parentPath(path)).values()) {
    const locating = tree.locate(siblings[0]?.path ?? "").then((location) => location?.parent);
    await locating.catch(() => {});
    await using overlap = new Overlap();
    for (const [index, entry] of siblings.entries()) {
      signal.throwIfAborted();
      if (index % entriesAtOnce === 0) await pace(Math.min(entriesAtOnce, siblings.length - index) * blockBytes);
      if (entry.size > smallBytesMax) await readOne(entry, locating);
      else await overlap.start(() => readOne(entry, locating));
    }
    await overlap.waitForAll();
  }
  return entries.map((entry) => results.get(entry));
}

/** Whether the error means disk damage: EIO, or EBADMSG and EUCLEAN, for which Node has no names. */
function isDiskDamageError(thrown: unknown): boolean {
  const errno = thrown instanceof Error && "errno" in thrown ? thrown.errno : undefined;
  return hasErrorCode(thrown, "EIO") || errno === -74 || errno === -117;
}

/** Hashes an entry's content and attributes. Omits a directory's time, which every repair inside it changes. */
async function checksumEntry(
  handle: FileHandle,
  at: Buffer,
  stats: BigIntStats,
  reader: Reader,
  depth: Depth,
): Promise<string> {
  const { mode, uid, gid, rdev, size, mtimeNs } = stats;
  const sum = createHash("sha256");
  sum.update(`${mode} ${uid} ${gid} ${rdev} ${withoutSecurityLabels(await reader.calls.extendedAttributes(handle))}\n`);
  if (!stats.isDirectory()) sum.update(`${clampToPortableSeconds(floorToSeconds(mtimeNs))}\n`);
  if (stats.isSymbolicLink()) sum.update(await readlink(at, "buffer"));
  if (stats.isFile()) {
    sum.update(`${size}\n`);
    await using file = await openToRead(descriptorPath(handle));
    if (depth === "disk") await reader.calls.dropCache(file);
    for await (const { index, bytes } of readSegments(file, stats, reader.calls)) {
      reader.signal.throwIfAborted();
      // Uses CRC32, as file systems do: without SHA instructions, it is many times faster than SHA-256.
      if (!isHole(bytes)) sum.update(`${index} ${crc32(bytes)}\n`);
      await reader.pace(bytes.length);
    }
  }
  return sum.digest("hex").slice(0, 16);
}

function isHole(segment: Buffer): boolean {
  for (let at = 0; at < segment.length; at += blockBytes) {
    const block = segment.subarray(at, at + blockBytes);
    if (block.compare(zeros, 0, block.length) !== 0) return false;
  }
  return true;
}

/** Drops the labels of security modules from the extended attributes: each board sets those itself. */
function withoutSecurityLabels(extended: string): string {
  const bytes = Buffer.from(extended, "hex");
  let found = "";
  for (let at = 0; at < bytes.length;) {
    const valueAt = at + 4 + bytes.readUInt32BE(at);
    const end = valueAt + 4 + bytes.readUInt32BE(valueAt);
    if (!/^security\.(?!capability)/.test(bytes.toString("latin1", at + 4, valueAt)))
      found += bytes.toString("hex", at, end);
    at = end;
  }
  return found;
}

async function hasExpectedHardLinks(place: Place, entry: Entry, stats: BigIntStats): Promise<boolean> {
  if (entry.kind !== "f") return true;
  if (entry.links === 1) return stats.nlink === 1n;
  return (await lstat(join(place.inodes, entry.inode), { bigint: true }).catch(ignoreMissingPath))?.ino === stats.ino;
}

/** Formats the entry's status in the same way as `walkCopy`. */
function formatStatusLine(path: string, stats: BigIntStats): string {
  const { mode, uid, gid, nlink, size, mtimeNs, ctimeNs } = stats;
  if (stats.isDirectory()) return `${path}//${mode} ${uid} ${gid}`;
  const changed = `${floorToSeconds(ctimeNs)} ${ctimeNs - BigInt(floorToSeconds(ctimeNs)) * second}`;
  return `${path}//${mode} ${uid} ${gid} ${nlink} ${size} ${floorToSeconds(mtimeNs)} ${changed}`;
}

const second = 1_000_000_000n;

/** Rounds down, also for times before 1970. */
function floorToSeconds(ns: bigint): number {
  return Number(ns / second) - (ns % second < 0n ? 1 : 0);
}
