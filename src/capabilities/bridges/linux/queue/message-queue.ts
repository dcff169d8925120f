/**
 * A queue of messages that survives power cuts, with limits for size and age.
 *
 * Positions from `cursor` to `end` are the backlog. Its last ones may be in memory only. Each write carries the cursor
 * and the counts, and a segment is given up only behind a saved cursor. So a power cut repeats messages but loses none.
 */

import pLimit from "p-limit";
import type { Clock } from "#lib/clock.ts";
import type { DropReason } from "#protocol/telemetry/bridge-figures.ts";
import type { Disk } from "#replication/log/disk.ts";
import type { Arrival, ArrivalClock } from "../../board/arrival-clock.ts";
import { Deadline } from "../../board/deadline.ts";
import type { ForwarderSettings } from "../../board/forwarder.ts";
import {
  type ArrivedMessage,
  decodeRecord,
  encodeGroup,
  encodeRecord,
  groupOverheadBytesMax,
  type Parking,
  type QueueState,
  type StoredMessage,
} from "../../board/stored-group.ts";
import { decodeFrom, GroupReader } from "./group-reader.ts";
import { numberJump, type RecoveredQueue, recoverQueue } from "./recover-queue.ts";
import { SegmentFiles } from "./segment-files.ts";
import { UnwrittenRecords } from "./unwritten-records.ts";

/** No client waits for a message of quality 0, so it waits this long for others to share its write. */
const gatherMs = 50;
/** Busy clients publish again as soon as they are acknowledged. After a write for many, the next one waits for them. */
const crowd = { messagesMin: 8, waitMs: 2 };
/** A changed cursor or count is written after this time, unless a message has taken it along. */
const saveStateMs = 5_000;
/** The longest time that an acknowledged message stays in memory only. */
const inMemoryMsMax = 2_000;
/** With a longer backlog, new messages would wait too long to stay in memory. */
const inMemoryBacklogMax = 1_000;

/** A message that has `moved` is in a queue again, and is counted when it leaves that. */
export type Outcome = "delivered" | "moved" | DropReason;

export interface QueueOptions {
  readonly disk: Disk;
  readonly keep: ForwarderSettings["keep"];
  /** The free space that a large backlog leaves on the disk. */
  readonly reservedBytes?: number;
  readonly clock: Clock;
  readonly arrivals: ArrivalClock;
  /** Called when the backlog has grown. */
  readonly onMessages: () => void;
  /** Called when a segment was added. If this is given, the owner must call `trim`. */
  readonly onGrowth?: () => void;
  readonly onDrop: (reason: DropReason) => void;
  /** Called with the error of each failed write, and with undefined once messages are stored or none are left. */
  readonly onDiskError: (error: unknown) => void;
}

export interface Batch {
  /** The position of the first message. Positions between the requested one and this are unreadable. */
  readonly from: number;
  readonly messages: readonly StoredMessage[];
}

export class MessageQueue {
  readonly mayHaveLostMemory: boolean;
  readonly lacksRetainedMarks: boolean;
  readonly #options: QueueOptions;
  readonly #files: SegmentFiles;
  readonly #reader: GroupReader;
  readonly #state: QueueState;
  readonly #unwritten = new UnwrittenRecords();
  readonly #diskLock = pLimit(1);
  readonly #nextWrite: Deadline;
  readonly #nextSave: Deadline;
  readonly #nextMemoryCheck: Deadline;
  readonly #nextAgeCheck: Deadline;
  #keep: ForwarderSettings["keep"];
  /** The position of the first unwritten record. */
  #writtenEnd: number;
  #savedCursor: number;
  /** The messages of the last write, and those that arrived during it. */
  #expectedCount = 0;
  #isStateSaved = true;
  #isMemoryUseSaved = false;
  #isReaderActive = false;
  #isClosed = false;
  #oldest: Arrival | undefined;

  static async open(options: QueueOptions): Promise<MessageQueue> {
    const files = await SegmentFiles.open(options.disk, options.keep.bytes, options.reservedBytes);
    const queue = new MessageQueue(options, files, await recoverQueue(options.disk, files));
    queue.configure(options.keep);
    return queue;
  }

  private constructor(options: QueueOptions, files: SegmentFiles, recovered: RecoveredQueue) {
    this.mayHaveLostMemory = recovered.mayHaveLostMemory;
    this.lacksRetainedMarks = recovered.lacksRetainedMarks;
    this.#options = options;
    this.#keep = options.keep;
    this.#files = files;
    this.#reader = new GroupReader(options.disk, files);
    this.#state = recovered.state;
    this.#writtenEnd = recovered.end;
    this.#savedCursor = recovered.state.cursor;
    this.#nextWrite = new Deadline(options.clock, () => void this.flush());
    this.#nextSave = new Deadline(options.clock, () => void this.flush({ savesState: true }));
    this.#nextMemoryCheck = new Deadline(options.clock, () => this.setReaderActive(false));
    this.#nextAgeCheck = new Deadline(options.clock, () => void this.#dropExpired());
  }

  get state(): Readonly<QueueState> {
    return this.#state;
  }

  get end(): number {
    return this.#writtenEnd + this.#unwritten.acknowledged.length;
  }

  get length(): number {
    return this.end - this.#state.cursor;
  }

  /** Whether sending the backlog gives space back to the disk. A queue keeps two files in any case. */
  get wouldFreeFiles(): boolean {
    return (this.#files.segments.at(-2)?.first ?? 0) > this.#state.cursor;
  }

  /** Resolves when the message is on the disk, or at once if it may stay in memory. Counts it if it rejects. */
  append(message: ArrivedMessage): Promise<void> {
    const record = encodeRecord(message);
    const refusal = this.#isClosed
      ? new Error("the bridge is stopping")
      : this.#unwritten.findRefusal(record, this.#keep.bytes);
    if (refusal !== undefined) {
      this.countDrops("notStored", 1);
      return Promise.reject(refusal);
    }
    if (this.length === 0 && this.#unwritten.isEmpty) this.#oldest = message.arrival;
    const mayStayInMemory = this.#keep.inMemory && this.#isMemoryUseSaved && this.#isReaderActive;
    if (mayStayInMemory && this.length < inMemoryBacklogMax && this.#unwritten.keepInMemory(record)) {
      this.#nextMemoryCheck.runWithin(inMemoryMsMax);
      this.#options.onMessages();
      return Promise.resolve();
    }
    const isCrowdComing = this.#expectedCount >= crowd.messagesMin && this.#unwritten.length + 1 < this.#expectedCount;
    const waitMs = isCrowdComing ? crowd.waitMs : 0;
    this.#nextWrite.runWithin(message.qos === 0 ? gatherMs : waitMs);
    return this.#unwritten.waitForWrite(record);
  }

  /** Appends a message that another queue has acknowledged, so no limit refuses it. A disk fault rejects, and is no loss. */
  appendCopy(message: ArrivedMessage, parking?: Parking): Promise<void> {
    if (this.length === 0 && this.#unwritten.isEmpty) this.#oldest = message.arrival;
    this.#nextWrite.runWithin(0);
    return this.#unwritten.waitForWrite(encodeRecord(message, parking), { isCopy: true });
  }

  /** Makes sure that new messages get higher numbers than this one. Call it before the first write. */
  skipNumbersTo(usedNumber: number): void {
    if (usedNumber >= this.end + this.#state.numberOffset) this.#state.numberOffset = usedNumber + numberJump;
  }

  /** Sets the part of the disk's reserved space that the queue leaves free. */
  setReserveShare(share: number): void {
    this.#files.reserveShare = share;
  }

  /** Takes space for the next messages from the disk now. Rejects if the disk fails. */
  allocateAhead(): Promise<void> {
    return this.#diskLock(async () => {
      if (this.#isClosed || this.#files.hasAmpleSpace) return;
      await this.#files.beginSegment(this.#writtenEnd, groupOverheadBytesMax, this.#savedCursor, this.#state.cursor);
      // The older files may be given up now, and the counts must not go with them.
      await this.#writeGroup();
    });
  }

  /** Drops the oldest segments beyond a size. */
  trim(limitBytes = this.#keep.bytes): void {
    this.release(this.#files.findOldestWithinLimit(limitBytes), "size");
  }

  /** Returns the next few messages from a position of the backlog on. */
  async read(from: number): Promise<Batch> {
    const group =
      from >= this.#writtenEnd
        ? undefined
        : (this.#reader.findLoaded(from) ?? (await this.#diskLock(() => this.#reader.load(from, this.#writtenEnd))));
    const messages = group === undefined ? this.#readMemory(from) : decodeFrom(group, from);
    return { from: messages[0]?.position ?? this.end, messages };
  }

  /** Removes the messages before `end` from the backlog, and counts them. */
  release(end: number, outcome: Outcome): void {
    const count = end - this.#state.cursor;
    if (count <= 0) return;
    if (this.#state.cursor < this.#writtenEnd) this.#nextSave.runWithin(saveStateMs);
    this.#state.cursor = end;
    this.#isStateSaved = false;
    this.#reader.forgetBefore(end);
    if (end > this.#writtenEnd) {
      this.#unwritten.remove(end - this.#writtenEnd);
      this.#writtenEnd = end;
    }
    if (outcome === "delivered") this.#state.delivered += count;
    else if (outcome !== "moved") this.countDrops(outcome, count);
  }

  countDrops(reason: DropReason, count: number): void {
    this.#state.dropped[reason] += count;
    this.#isStateSaved = false;
    this.#nextSave.runWithin(saveStateMs);
    this.#options.onDrop(reason);
  }

  /** Messages may stay in memory only while the reader is active. Call this with true at each of its deliveries. */
  setReaderActive(isActive: boolean): void {
    this.#isReaderActive = isActive;
    this.#nextMemoryCheck.cancel();
    if (this.#unwritten.acknowledged.length === 0) return;
    if (isActive) this.#nextMemoryCheck.runWithin(inMemoryMsMax - this.measureBacklog().oldestAgeMs);
    else this.#nextWrite.runWithin(0);
  }

  configure(keep: ForwarderSettings["keep"]): void {
    this.#keep = keep;
    this.#files.limitBytes = keep.bytes;
    this.trim();
    if (this.length > 0) this.#nextAgeCheck.runWithin(0);
  }

  measureBacklog(): { readonly bytes: number; readonly oldestAgeMs: number } {
    const { cursor } = this.#state;
    const group = this.#reader.findLoaded(cursor);
    const diskBytes = cursor < this.#writtenEnd ? this.#files.measureBytesFrom(cursor) - (group?.at ?? 0) : 0;
    const [first] = group === undefined ? [] : decodeFrom(group, cursor);
    const [record] = cursor < this.#writtenEnd ? [] : this.#unwritten.acknowledged;
    this.#oldest = (record === undefined ? first : decodeRecord(record, cursor, 0))?.arrival ?? this.#oldest;
    const oldestAgeMs = this.#oldest === undefined ? 0 : this.#options.arrivals.measureAgeMs(this.#oldest);
    return { bytes: Math.max(0, diskBytes), oldestAgeMs };
  }

  /** Writes the messages that have arrived so far. With `savesState`, writes a changed state even without any. Never rejects. */
  async flush({ savesState = false } = {}): Promise<void> {
    await this.#diskLock(async () => {
      try {
        const end = this.#writtenEnd + this.#unwritten.length;
        if (savesState && !this.#isStateSaved) await this.#writeGroup();
        while (this.#writtenEnd < end) await this.#writeGroup();
      } catch (error) {
        this.#options.onDiskError(error);
        const count = this.#unwritten.rejectWaiting(error);
        if (count > 0) this.countDrops("notStored", count);
      }
    });
    await this.#removeUnneededFiles().catch(this.#options.onDiskError);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const deadline of [this.#nextWrite, this.#nextSave, this.#nextMemoryCheck, this.#nextAgeCheck])
      deadline.stop();
    if (this.#isMemoryUseSaved || this.mayHaveLostMemory) this.#isStateSaved = false;
    await this.flush({ savesState: true });
    await this.#diskLock(() => this.#files.close());
  }

  async #writeGroup(): Promise<void> {
    const files = this.#files;
    const neededBytes = groupOverheadBytesMax + this.#unwritten.firstBytes;
    if (files.spaceBytes < neededBytes) {
      await files.beginSegment(this.#writtenEnd, neededBytes, this.#savedCursor, this.#state.cursor);
      if (this.#options.onGrowth === undefined) this.trim();
      else this.#options.onGrowth();
    }
    const records = this.#unwritten.selectRecords(files.spaceBytes - groupOverheadBytesMax);
    const end = this.#writtenEnd + records.length;
    const isLast = this.#isClosed && records.length === this.#unwritten.length;
    const state = { ...this.#state, usesMemory: this.#keep.inMemory && !isLast };
    this.#isStateSaved = true;
    this.#nextSave.cancel();
    this.#isMemoryUseSaved &&= state.usesMemory;
    const group = await files
      .append(encodeGroup(state, records, this.#options.disk.checksum), end)
      .catch((error: unknown) => {
        this.#isStateSaved = false;
        throw error;
      });
    this.#savedCursor = state.cursor;
    this.#isMemoryUseSaved = state.usesMemory;
    this.#reader.addWritten(group);
    this.#expectedCount = this.#unwritten.length;
    // Messages in memory may have been delivered during the write.
    this.#unwritten.remove(Math.max(0, end - this.#writtenEnd));
    this.#writtenEnd = Math.max(end, this.#writtenEnd);
    // The state alone still fits where messages no longer do.
    if (records.length > 0 || this.length === 0) this.#options.onDiskError(undefined);
    this.#scheduleAgeCheck();
    if (records.length > 0) this.#options.onMessages();
  }

  /** Takes the lock for one file at a time, so that writes do not wait for many removals. */
  async #removeUnneededFiles(): Promise<void> {
    for (let hasRemoved = true; hasRemoved;)
      hasRemoved = await this.#diskLock(() => this.#files.removeUnneeded(this.#savedCursor));
  }

  #readMemory(from: number): StoredMessage[] {
    const first = Math.max(from, this.#writtenEnd);
    const records = this.#unwritten.acknowledged.slice(first - this.#writtenEnd);
    return records.map((record, index) => decodeRecord(record, first + index, this.#state.numberOffset));
  }

  async #dropExpired(): Promise<void> {
    const isYoung = ({ arrival }: StoredMessage) => this.#options.arrivals.measureAgeMs(arrival) <= this.#keep.ageMs;
    try {
      while (this.length > 0 && !this.#isClosed) {
        const { from, messages } = await this.read(this.#state.cursor);
        const young = messages.find(isYoung);
        this.release(from, "damaged");
        this.release(young?.position ?? from + messages.length, "age");
        this.#oldest = young?.arrival;
        if (young !== undefined) break;
      }
    } catch (error) {
      this.#options.onDiskError(error);
    }
    this.#scheduleAgeCheck();
  }

  #scheduleAgeCheck(): void {
    if (this.length > 0) this.#nextAgeCheck.runWithin(Math.min(60_000, Math.max(1_000, this.#keep.ageMs / 10)));
  }
}
