/** Sends the entries of one pass that may have changed. For files, sends only the changed blocks. */
import type { BigIntStats } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { kernelNow } from "#lib/clock.ts";
import { msBetween } from "#lib/dates.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { findChangedRanges, hashBlocks, segmentBytes } from "../../../board/transfer/block-hashes.ts";
import { CopyError } from "../../../board/transfer/copy-error.ts";
import { computeDigest, type Entry } from "../../../board/transfer/listing.ts";
import type { Content, Message, MessageOf } from "../../../board/transfer/messages.ts";
import { isVolumePath, levelsMax, parentPath, quotePath } from "../../../board/transfer/volume-path.ts";
import type { OpenTree } from "../open-tree.ts";
import { entriesAtOnce } from "../overlap.ts";
import type { Extent } from "../scratch.ts";
import { type OpenEntry, openListedEntry } from "./open-entry.ts";
import type { PassOptions, Source } from "./source.ts";

/** Two writes within this period may give a file the same timestamp, as some file systems store whole seconds. */
const sameTimeMsMax = 2_000;
/** Marks a skipped file, whose state in the copy is unknown. Most other such marks are digests of attributes. */
const unknown = "unknown";
/** Like `unknown`, but the copy has a regular file at that path, whose blocks may be reused. */
const outdated = "outdated";
const none = Buffer.alloc(0);

/** A file that may need sending: it is new, has other metadata than before, or was marked as possibly changed. */
export interface Suspect {
  readonly entry: Entry;
  readonly previous: Entry | undefined;
}

interface Opened extends Suspect, OpenEntry {
  readonly parent: FileHandle;
  /** True if the file's next change is sure to change its listed times. */
  readonly isCertain: boolean;
}

type Put = (message: Message, payload?: Buffer) => Promise<void>;

export class EntrySender {
  hasChanged = false;
  hasLeftOut = false;
  changing: string | undefined;
  readonly #source: Source;
  readonly #tree: OpenTree;
  readonly #options: PassOptions;
  #wholeBytes = 0;
  #lastParent: string | undefined;

  constructor(source: Source, tree: OpenTree, options: PassOptions) {
    this.#source = source;
    this.#tree = tree;
    this.#options = options;
  }

  remove(path: string): Promise<void> {
    return this.#queueMessage({ type: "remove", path });
  }

  /** Sends the files. Returns for each one a mark if the next pass must compare it again. */
  async send(suspects: readonly Suspect[]): Promise<ReadonlyMap<Entry, string | undefined>> {
    const doubts = new Map<Entry, string | undefined>();
    for (const siblings of Map.groupBy(suspects, ({ entry }) => parentPath(entry.path)).values()) {
      for (let from = 0; from < siblings.length; from += entriesAtOnce) {
        this.#options.signal.throwIfAborted();
        await this.#sendSiblings(siblings.slice(from, from + entriesAtOnce), doubts);
      }
    }
    return doubts;
  }

  /** Opens all entries at once, and sends them in order. */
  async #sendSiblings(siblings: readonly Suspect[], doubts: Map<Entry, string | undefined>): Promise<void> {
    const path = siblings[0]?.entry.path ?? "";
    if (!isVolumePath(path)) rethrowWithPath(path)(`it is more than ${levelsMax} directories deep`);
    const parent = (await this.#tree.locate(path).catch(rethrowWithPath(path)))?.parent;
    const turns = siblings.map((suspect) => {
      const stack = new AsyncDisposableStack();
      return { suspect, stack, opening: this.#openEntry(suspect, parent, stack) };
    });
    await Promise.allSettled(turns.map(({ opening }) => opening));
    try {
      for (const { suspect, opening } of turns) {
        const sending = opening.then((opened) => this.#sendEntry(suspect, opened));
        doubts.set(suspect.entry, await sending.catch(rethrowWithPath(suspect.entry.path)));
      }
    } finally {
      await Promise.all(turns.map(({ stack }) => stack.disposeAsync()));
    }
  }

  async #openEntry(suspect: Suspect, parent: FileHandle | undefined, stack: AsyncDisposableStack) {
    if (parent === undefined) return undefined;
    const { clock, calls, hasReliableTimes } = this.#source;
    const { entry } = suspect;
    // A time in the future is as safe as one in the past: the next write will set a different time.
    const isOld = Math.abs(msBetween(entry.changedMs, kernelNow(clock))) > sameTimeMsMax;
    const isCertain = hasReliableTimes && isOld && !(entry.kind === "f" && this.#options.paused !== undefined);
    const opened = await openListedEntry(parent, entry, { calls, stack, settles: isCertain });
    return opened && { ...suspect, ...opened, parent, isCertain };
  }

  async #sendEntry(suspect: Suspect, opened: Opened | undefined): Promise<string | undefined> {
    const { entry, previous } = suspect;
    if (opened === undefined) this.changing = entry.path;
    const doubt =
      opened && (opened.stats.isFile() ? await this.#sendFile(opened) : await this.#sendNonRegularFile(opened));
    if (doubt !== undefined) return opened?.isCertain ? undefined : doubt;
    this.hasLeftOut = true;
    return isUnsharedRegularFile(entry) && isUnsharedRegularFile(previous) ? outdated : unknown;
  }

  async #sendNonRegularFile(opened: Opened): Promise<string> {
    const { entry, stats, attributes, target } = opened;
    const { path } = entry;
    const message: Message = stats.isDirectory()
      ? { type: "directory", path, attributes }
      : stats.isSymbolicLink()
        ? { type: "symlink", path, attributes }
        : { type: "special", path, kind: specialFileType(stats), device: Number(stats.rdev), attributes };
    const doubt = computeDigest(JSON.stringify([message, target.toString("hex")]));
    if (!isUnchanged(opened, doubt)) await this.#putFirstMessage(opened, message, target);
    return doubt;
  }

  /** Sends a file's changed blocks. Returns a digest of its attributes, or undefined if left for a later pass. */
  async #sendFile(opened: Opened): Promise<string | undefined> {
    const { entry, attributes } = opened;
    const size = Number(opened.stats.size);
    const content = { path: entry.path, ...(entry.links > 1 && { inode: entry.inode }) };
    const base = await this.#findTargetHashes(content, size, opened.previous);
    if (base === "later") return undefined;
    let hasBegun = false;
    const put: Put = async (message, payload) => {
      if (!hasBegun) await this.#putFirstMessage(opened, { type: "file", ...content, isWhole: base === undefined });
      hasBegun = true;
      await this.#queueMessage(message, payload);
    };
    await this.#sendBlocks(opened, content, base, put);
    const doubt = computeDigest(JSON.stringify([attributes, size]));
    if (hasBegun || base === undefined || !isUnchanged(opened, doubt)) await put({ type: "fileEnd", size, attributes });
    if (this.#options.paused !== undefined && !(await opened.isAsListed())) this.changing = entry.path;
    return doubt;
  }

  /** The hashes of the target's version of the file. Undefined if the whole file is to be sent. */
  async #findTargetHashes(
    content: Content,
    size: number,
    previous: Entry | undefined,
  ): Promise<Extent | "later" | undefined> {
    const { hashes, channel } = this.#source;
    if (content.inode === undefined && !isUnsharedRegularFile(previous)) return undefined;
    const sent = hashes.find(content);
    if (sent !== undefined) return sent;
    const { paused } = this.#options;
    if (paused === undefined) return hashes.mayBeForgotten(content) ? undefined : hashes.fetch(content, channel);
    if (this.#wholeBytes + size > paused.wholeBytesMax) return "later";
    this.#wholeBytes += size;
    return undefined;
  }

  async #sendBlocks({ stats, segments }: Opened, content: Content, base: Extent | undefined, put: Put): Promise<void> {
    const { hashes: sent } = this.#source;
    const putRuns = async (index: number, before: Buffer, now: Buffer, bytes: Buffer) => {
      for (const { at, length, isHole } of findChangedRanges(before, now)) {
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
    const record = sent.createHashWriter(content, Number(stats.size));
    for await (const { index, bytes } of segments()) {
      this.#options.signal.throwIfAborted();
      await clearUpTo(index);
      const before = old?.index === index ? old : undefined;
      if (before !== undefined) old = (await oldSegments.next()).value;
      const tag = sent.tagOf(bytes);
      const hashes = before !== undefined && tag?.equals(before.tag) ? before.hashes : hashBlocks(bytes);
      await putRuns(index, before?.hashes ?? none, hashes, bytes);
      await record(index, hashes, tag);
    }
    await clearUpTo(Number(stats.size) / segmentBytes);
  }

  async #putFirstMessage({ entry, parent }: Opened, message: Message, payload?: Buffer): Promise<void> {
    const path = parentPath(entry.path);
    if (path !== this.#lastParent) {
      this.#lastParent = path;
      const { mtimeNs } = await parent.stat({ bigint: true });
      await this.#queueMessage({ type: "directoryTime", path, modifiedNs: String(mtimeNs) });
    }
    await this.#queueMessage(message, payload);
  }

  #queueMessage(message: Message, payload?: Buffer): Promise<void> {
    this.hasChanged = true;
    return this.#options.writer.put(message, payload);
  }
}

/** Whether the copy has a regular file for this entry that no other name shares. */
function isUnsharedRegularFile(entry: Entry | undefined): boolean {
  return entry?.kind === "f" && entry.links === 1 && entry.doubt !== unknown;
}

function isUnchanged({ entry, previous }: Suspect, doubt: string): boolean {
  return previous?.stamp === entry.stamp && previous.doubt === doubt;
}

function specialFileType(stats: BigIntStats): MessageOf<"special">["kind"] {
  if (stats.isFIFO()) return "fifo";
  if (stats.isSocket()) return "socket";
  return stats.isBlockDevice() ? "block" : "character";
}

function rethrowWithPath(path: string): (cause: unknown) => never {
  return (cause) => {
    if (cause instanceof CopyError) throw cause;
    throw new CopyError("SourceFailed", `cannot copy ${quotePath(path)}: ${withDiskRemedy(cause)}`, { cause });
  };
}
