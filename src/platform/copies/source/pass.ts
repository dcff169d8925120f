/** One pass over a volume: lists it, and sends what differs from the listing of the pass before. */
import type { BigIntStats } from "node:fs";
import { type FileHandle, readlink } from "node:fs/promises";
import { placeOf } from "../../../agent/volumes/held-path.ts";
import { CopyError } from "../../../copies/copy-error.ts";
import { changedRuns, hashBlocks, segmentBytes } from "../../../copies/transfer/block-hashes.ts";
import type { Channel } from "../../../copies/transfer/channel.ts";
import type { MessageWriter } from "../../../copies/transfer/frames.ts";
import { digestOf, type Entry, entriesOf, isBefore, lineOf, pageOf } from "../../../copies/transfer/listing.ts";
import type { Attributes, Content, Message, MessageOf } from "../../../copies/transfer/messages.ts";
import { isVolumePath, levelsMax, parentOf, pathText } from "../../../copies/transfer/volume-path.ts";
import type { Clock } from "../../../lib/clock.ts";
import { withDiskRemedy } from "../../../lib/disk-faults.ts";
import { hasErrorCode } from "../../../lib/errors.ts";
import type { FileCalls } from "../file-calls.ts";
import { readSegments } from "../file-segments.ts";
import { HeldTree, type Location, openEntry, openToRead, unlessMissing } from "../held-tree.ts";
import type { Extent } from "../scratch.ts";
import { type Listed, listVolume } from "./list-volume.ts";
import type { ListingPages } from "./listing-pages.ts";
import type { SentHashes } from "./sent-hashes.ts";

/** Two writes within this time may leave the same time on a file: some file systems count whole seconds. */
const sameTimeMsMax = 2_000;
/** The doubt of an entry that could not be read, so that the copy's entry is unknown. Other doubts are digests. */
const unknown = "unknown";
/** Likewise, but the copy has a regular file there whose blocks may be of use. */
const outdated = "outdated";

/** What the passes of one copy share. */
export interface Source {
  readonly root: FileHandle;
  /** Whether the file system changes a settled file's times with every write. */
  readonly hasReliableTimes: boolean;
  readonly channel: Channel;
  readonly pages: ListingPages;
  readonly hashes: SentHashes;
  readonly calls: FileCalls;
  readonly clock: Clock;
  readonly scratchDirectory: string;
  /** Throws if a volume with this listing must not be copied. */
  readonly check: (listed: Listed) => void;
}

export interface PassOptions {
  readonly writer: MessageWriter;
  readonly signal: AbortSignal;
  /**
   * Present while the volume is held still. Such a pass waits neither for the target nor for writes to the disk. So it
   * sends a file whole if only the target has its hashes, up to `wholeBytesMax`, and leaves out further ones.
   */
  readonly held?: { readonly wholeBytesMax: number };
}

export interface PassResult extends Listed {
  /** When the pass began. */
  readonly time: number;
  readonly listingMs: number;
  readonly tookMs: number;
  readonly pages: readonly string[];
  readonly hasChanged: boolean;
  readonly hasDoubts: boolean;
  /** A path that changed between the listing and the end of its reading. */
  readonly changing: string | undefined;
  /** Whether the target now has every entry of the listing, and the listing has every entry of the volume. */
  readonly isComplete: boolean;
}

export async function runPass(source: Source, before: readonly string[], options: PassOptions): Promise<PassResult> {
  const { clock, root } = source;
  const [time, startMs] = [clock.nowMs(), clock.monotonicMs()];
  const fresh: string[] = [];
  const listed = await listVolume(root, source.scratchDirectory, options.signal, async (page) => {
    fresh.push(await source.pages.keep(page));
  });
  source.check(listed);
  const listingMs = clock.monotonicMs() - startMs;
  await using tree = new HeldTree(root);
  const pass = new Pass(source, tree, options);
  const pages = await pass.compare(before, fresh);
  await options.writer.put({ type: "passEnd" });
  await options.writer.flush();
  const { hasChanged, hasDoubts, changing } = pass;
  const isComplete = !pass.hasLeftOut && changing === undefined && listed.problem === undefined;
  const tookMs = clock.monotonicMs() - startMs;
  return { ...listed, time, listingMs, tookMs, pages, hasChanged, hasDoubts, changing, isComplete };
}

/** An entry of the listing, opened. */
interface Found extends Location {
  readonly entry: Entry;
  readonly held: FileHandle;
  readonly stats: BigIntStats;
}

class Pass {
  hasChanged = false;
  hasDoubts = false;
  hasLeftOut = false;
  changing: string | undefined;
  readonly #source: Source;
  readonly #tree: HeldTree;
  readonly #options: PassOptions;
  /** A path has one turn in a pass, so only earlier passes can have outdated the target's hashes of it. */
  readonly #hadForgotten: boolean;
  #wholeBytes = 0;
  #lastParent: string | undefined;

  constructor(source: Source, tree: HeldTree, options: PassOptions) {
    this.#source = source;
    this.#tree = tree;
    this.#options = options;
    this.#hadForgotten = source.hashes.hasForgotten;
  }

  /** Merges the pages that the listings do not share. Returns the fresh listing with its doubts. */
  async compare(before: readonly string[], fresh: readonly string[]): Promise<readonly string[]> {
    const { pages } = this.#source;
    const [inBefore, inFresh] = [new Set(before), new Set(fresh)];
    const oldEntries = pages.entries(before.filter((digest) => !inFresh.has(digest)));
    let old = (await oldEntries.next()).value;
    const removeUpTo = async (entry?: Entry) => {
      for (; old !== undefined && (entry === undefined || isBefore(old, entry)); old = (await oldEntries.next()).value)
        await this.#put({ type: "remove", path: old.path });
    };
    const result: string[] = [];
    for (const digest of fresh) {
      if (inBefore.has(digest)) {
        result.push(digest);
        continue;
      }
      const lines: string[] = [];
      for (const entry of entriesOf(await pages.read(digest))) {
        await removeUpTo(entry);
        const previous = old?.path === entry.path ? old : undefined;
        if (previous !== undefined) old = (await oldEntries.next()).value;
        const isUnchanged = previous?.stamp === entry.stamp && previous.doubt === undefined;
        const doubt = isUnchanged ? undefined : await this.#send(entry, previous).catch(namingPath(entry));
        this.hasDoubts ||= doubt !== undefined;
        lines.push(lineOf(entry, doubt));
      }
      result.push(await pages.keep(pageOf(lines)));
    }
    await removeUpTo();
    return result;
  }

  /** Returns the entry's doubt. */
  async #send(entry: Entry, previous: Entry | undefined): Promise<string | undefined> {
    const { clock, calls, hasReliableTimes } = this.#source;
    this.#options.signal.throwIfAborted();
    if (!isVolumePath(entry.path)) throw new Error(`it lies more than ${levelsMax} directories deep`);
    const location = await this.#tree.locate(entry.path);
    await using held = location && (await openEntry(location.at));
    const stats = await held?.stat({ bigint: true });
    if (location === undefined || held === undefined || stats === undefined || !isListed(stats, entry)) {
      this.changing = entry.path;
      return this.#leaveOut(entry, previous);
    }
    const found = { ...location, entry, held, stats };
    // A time in the future is as good as one in the past: the next write will leave another.
    const isOld = Math.abs(clock.nowMs() - entry.changedMs) > sameTimeMsMax;
    const isCertain = hasReliableTimes && isOld && !(stats.isFile() && this.#options.held !== undefined);
    if (isCertain && stats.isFile()) await calls.settle(held);
    const attributes = attributesOf(stats, await calls.extendedAttributes(held));
    const doubt = stats.isFile()
      ? await this.#sendFile(found, attributes, previous)
      : await this.#sendOther(found, attributes, previous);
    return isCertain && doubt !== unknown && doubt !== outdated ? undefined : doubt;
  }

  #leaveOut(entry: Entry, previous: Entry | undefined): string {
    this.hasLeftOut = true;
    return hasOwnContent(entry) && hasOwnContent(previous) ? outdated : unknown;
  }

  async #sendOther(found: Found, attributes: Attributes, previous: Entry | undefined): Promise<string> {
    const { entry, stats } = found;
    const { path } = entry;
    const target = stats.isSymbolicLink() ? await readTarget(found.at) : Buffer.alloc(0);
    if (target === undefined) {
      this.changing = path;
      return this.#leaveOut(entry, previous);
    }
    const message: Message = stats.isDirectory()
      ? { type: "directory", path, attributes }
      : stats.isSymbolicLink()
        ? { type: "symlink", path, attributes }
        : { type: "special", path, kind: specialKindOf(stats), device: Number(stats.rdev), attributes };
    const doubt = digestOf(JSON.stringify([message, target.toString("hex")]));
    if (previous?.stamp !== entry.stamp || previous.doubt !== doubt) await this.#begin(found, message, target);
    return doubt;
  }

  async #sendFile(found: Found, attributes: Attributes, previous: Entry | undefined): Promise<string> {
    const { entry, stats } = found;
    const size = Number(stats.size);
    const content = { path: entry.path, ...(entry.links > 1 && { inode: entry.inode }) };
    const base = await this.#baseOf(content, size, previous);
    if (base === "later") return this.#leaveOut(entry, previous);
    let hasBegun = false;
    const put = async (message: Message, payload?: Buffer) => {
      if (!hasBegun) await this.#begin(found, { type: "file", ...content, isWhole: base === undefined });
      hasBegun = true;
      await this.#put(message, payload);
    };
    await this.#sendBlocks(found, content, base, put);
    const doubt = digestOf(JSON.stringify([attributes, size]));
    if (hasBegun || base === undefined || previous?.stamp !== entry.stamp || previous.doubt !== doubt)
      await put({ type: "fileEnd", size, attributes });
    if (this.#options.held !== undefined && !isAsListed(await found.held.stat({ bigint: true }), entry))
      this.changing = entry.path;
    return doubt;
  }

  /** The hashes of what the target has. Undefined if the file is to be sent whole. */
  async #baseOf(content: Content, size: number, previous: Entry | undefined): Promise<Extent | "later" | undefined> {
    const { hashes, channel } = this.#source;
    const isShared = content.inode !== undefined;
    if (!isShared && !hasOwnContent(previous)) return undefined;
    const sent = hashes.find(content);
    if (sent !== undefined || (isShared ? hashes.hasForgotten : this.#hadForgotten)) return sent;
    const { held } = this.#options;
    if (held === undefined) return hashes.fetch(content, channel);
    if (this.#wholeBytes + size > held.wholeBytesMax) return "later";
    this.#wholeBytes += size;
    return undefined;
  }

  async #sendBlocks(
    { held, stats }: Found,
    content: Content,
    base: Extent | undefined,
    put: (message: Message, payload?: Buffer) => Promise<void>,
  ): Promise<void> {
    const { hashes: sent, calls } = this.#source;
    const none = Buffer.alloc(0);
    const putRuns = async (index: number, before: Buffer, now: Buffer, bytes: Buffer) => {
      for (const { at, length, isHole } of changedRuns(before, now)) {
        const offset = index * segmentBytes + at;
        if (isHole) await put({ type: "hole", at: offset, length });
        else await put({ type: "blocks", at: offset }, bytes.subarray(at, at + length));
      }
    };
    const oldSegments = sent.segments(base ?? { at: 0, length: 0 });
    let old = (await oldSegments.next()).value;
    const clearUpTo = async (index: number) => {
      for (; old !== undefined && old.index < index; old = (await oldSegments.next()).value)
        await putRuns(old.index, old.hashes, none, none);
    };
    const record = sent.record(content, Number(stats.size));
    await using file = await openToRead(placeOf(held));
    for await (const { index, bytes } of readSegments(file, stats, calls)) {
      this.#options.signal.throwIfAborted();
      await clearUpTo(index);
      const before = old?.index === index ? old : undefined;
      if (before !== undefined) old = (await oldSegments.next()).value;
      const tag = sent.tagOf(bytes);
      const hashes = before?.tag.equals(tag) ? before.hashes : hashBlocks(bytes);
      await putRuns(index, before?.hashes ?? none, hashes, bytes);
      await record({ index, tag, hashes });
    }
    await clearUpTo(Number(stats.size) / segmentBytes);
  }

  /** Puts the first message of an entry. */
  async #begin({ entry, parent }: Found, message: Message, payload?: Buffer): Promise<void> {
    const path = parentOf(entry.path);
    if (path !== this.#lastParent) {
      this.#lastParent = path;
      const { mtimeNs } = await parent.stat({ bigint: true });
      await this.#put({ type: "directoryTime", path, modifiedNs: String(mtimeNs) });
    }
    await this.#put(message, payload);
  }

  #put(message: Message, payload?: Buffer): Promise<void> {
    this.hasChanged = true;
    return this.#options.writer.put(message, payload);
  }
}

/** Whether the copy has a regular file for this entry that no other name shares. */
function hasOwnContent(entry: Entry | undefined): boolean {
  return entry?.kind === "f" && entry.links === 1 && entry.doubt !== unknown;
}

function isListed(stats: BigIntStats, { inode, kind }: Entry): boolean {
  return String(stats.ino) === inode && stats.isFile() === (kind === "f") && stats.isDirectory() === (kind === "d");
}

function isAsListed({ size, ctimeNs }: BigIntStats, entry: Entry): boolean {
  return Number(size) === entry.size && Math.abs(Number(ctimeNs) / 1e6 - entry.changedMs) < 0.01;
}

function attributesOf({ uid, gid, mode, mtimeNs }: BigIntStats, extended: string): Attributes {
  const permissions = Number(mode) & 0o7777;
  return { uid: Number(uid), gid: Number(gid), permissions, modifiedNs: String(mtimeNs), extended };
}

function specialKindOf(stats: BigIntStats): MessageOf<"special">["kind"] {
  if (stats.isFIFO()) return "fifo";
  if (stats.isSocket()) return "socket";
  return stats.isBlockDevice() ? "block" : "character";
}

/** Undefined if the name is no link any more. */
function readTarget(at: Buffer): Promise<Buffer | undefined> {
  return readlink(at, "buffer").catch((thrown: unknown) =>
    hasErrorCode(thrown, "EINVAL") ? undefined : unlessMissing(thrown),
  );
}

function namingPath({ path }: Entry): (thrown: unknown) => never {
  return (cause) => {
    if (cause instanceof CopyError) throw cause;
    throw new CopyError("SourceFailed", `cannot copy ${pathText(path)}: ${withDiskRemedy(cause)}`, { cause });
  };
}
