/**
 * The Raft log on disk: a chain of preallocated segment files, one synchronous write for each record.
 *
 * Small records share a sector. The next segment is prepared in advance. Whole segments are removed once a checkpoint
 * of the state contains their entries. `docs/design/raft-log.md` gives the reasons.
 */
import { assert } from "#lib/assert.ts";
import { type EntryPosition, totalBytes } from "#raft/message.ts";
import { DiskFullError } from "../ports.ts";
import type { Disk } from "./disk.ts";
import { DurableMark } from "./durable-mark.ts";
import { encodeFrame, frameBytes } from "./frame.ts";
import type { LogRecord } from "./log-record.ts";
import { packLogRecord } from "./packed-record.ts";
import { type FoundSegment, type Recovery, recoverLog } from "./recovery.ts";
import type { ReplayedLog } from "./replayed-log.ts";
import { contentBytesOf, SectorWriter } from "./sectors.ts";
import { segmentName } from "./segment-name.ts";
import { defaultSegmentLogTuning, type SegmentLogTuning, SegmentSupply } from "./segment-supply.ts";

export class SegmentLog {
  /** The bytes written to the log since the start, including frame headers. */
  bytesWritten = 0;
  /** The bytes written, counted before compression. The next start needs this much memory for them. */
  plainBytesWritten = 0;
  readonly #disk: Disk;
  /** The segments, oldest first. New records go to the last one. */
  readonly #segments: FoundSegment[];
  readonly #supply: SegmentSupply;
  readonly #checksum: Disk["checksum"];
  #writer: SectorWriter | undefined;
  #isPreparing = false;
  #nextSequence: number;
  #previousChecksum: number;
  readonly #mark: DurableMark;
  #marking: Promise<void> | undefined;
  #failure: unknown;
  #writing = false;

  private constructor(disk: Disk, tuning: SegmentLogTuning, recovery: Recovery, mark: DurableMark) {
    this.#disk = disk;
    this.#mark = mark;
    this.#checksum = disk.checksum.bind(disk);
    const lastUsed = recovery.segments.findLastIndex(({ end }) => end > 0);
    this.#segments = recovery.segments.slice(0, lastUsed + 1);
    this.#supply = new SegmentSupply(disk, tuning, this.#segments.at(-1)?.ordinal ?? 0);
    this.#nextSequence = recovery.nextSequence;
    this.#previousChecksum = recovery.previousChecksum;
  }

  /**
   * Reads the log and erases an unfinished last write. Throws `DamagedVoterError` if an acknowledged record may be
   * damaged.
   */
  static async open(
    disk: Disk,
    tuning: SegmentLogTuning = defaultSegmentLogTuning,
  ): Promise<{ readonly log: SegmentLog; readonly replayed: ReplayedLog }> {
    const mark = await DurableMark.open(disk);
    const recovery = await recoverLog(disk, mark.sequence);
    for (const segment of recovery.segments) {
      if (segment.unfinishedBytes > 0) await eraseUnfinished(disk, segment);
    }
    const log = new SegmentLog(disk, tuning, recovery, mark);
    await log.#supply.adoptSpares(recovery.segments.slice(log.#segments.length));
    return { log, replayed: recovery.log };
  }

  /**
   * Appends a record durably. Calls must not overlap. Throws `DiskFullError` without writing if there is no space for
   * another segment; the call may be repeated. After any other failure every call fails, and the process must end.
   */
  async append(record: LogRecord): Promise<void> {
    assert(!this.#writing, "records are written one at a time");
    if (this.#failure !== undefined) throw this.#failure;
    this.#writing = true;
    try {
      const payload = packLogRecord(record);
      // Avoid `await` if the current segment has space, so that the write begins at once.
      const segment =
        this.#segmentWithSpace(frameBytes(payload.byteLength), record) ?? (await this.#nextSegment(payload));
      if (this.#failure !== undefined) throw this.#failure;
      const place = {
        sequence: this.#nextSequence,
        previousChecksum: this.#previousChecksum,
        segmentBytes: segment.byteCount,
      };
      const frame = encodeFrame(place, payload, this.#checksum);
      this.#writer ??= await openWriter(this.#disk, segment);
      await this.#writer.append(frame.bytes);
      this.#noteWritten(segment, frame, record);
    } catch (error) {
      // Make all later calls fail, because the content of the disk is unknown until the next start reads it.
      if (!(error instanceof DiskFullError)) this.#failure = error;
      throw error;
    } finally {
      this.#writing = false;
    }
  }

  /**
   * Restarts the log behind a snapshot at `position`, whose state must be installed. The record begins a new segment,
   * so that all older segments can be removed.
   */
  async restartAt(position: EntryPosition, hardState: LogRecord["hardState"]): Promise<void> {
    await this.append({ hardState, change: { type: "snapshotInstalled", position } });
    await this.#removeOlderThan(this.#currentSegment());
  }

  /** Removes segments without entries after `index`. A durable checkpoint must contain all entries up to `index`. */
  async removeThrough(index: number): Promise<void> {
    const keepFrom = this.#segments.find((segment) => segment.indexMax > index) ?? this.#currentSegment();
    await this.#removeOlderThan(keepFrom);
  }

  /** Whether the last record is noted as durable in the separate mark file. */
  get isMarked(): boolean {
    return this.#mark.sequence === this.#nextSequence - 1;
  }

  /**
   * Writes the durable mark, which reveals later damage at the end of the log. This is one more write, so call it when
   * the log has come to rest. Does nothing if the mark is current.
   */
  writeDurableMark(): Promise<void> {
    if (this.#failure !== undefined || this.isMarked) return Promise.resolve();
    this.#marking ??= this.#mark.write(this.#nextSequence - 1).finally(() => {
      this.#marking = undefined;
    });
    return this.#marking;
  }

  /** Waits for writes in progress. */
  async close(): Promise<void> {
    await this.#supply.whenIdle();
    await this.#marking?.catch(() => undefined);
    await this.#mark.close();
    await this.#writer?.close();
  }

  #currentSegment(): FoundSegment | undefined {
    return this.#segments.at(-1);
  }

  async #removeOlderThan(keepFrom: FoundSegment | undefined): Promise<void> {
    // Keep the newest segment with a complete record, because it has Raft's hard state.
    const newest = this.#segments.findLast((segment) => segment.end > 0);
    const keepOrdinal = Math.min(keepFrom?.ordinal ?? 0, newest?.ordinal ?? 0);
    const isKept = this.#segments.findIndex(({ ordinal }) => ordinal >= keepOrdinal);
    const retired = this.#segments.splice(0, Math.max(0, isKept));
    await Promise.all(retired.map((segment) => this.#supply.retire(segment)));
  }

  /** Returns the current segment if the record can be written there; undefined if it needs a new one. */
  #segmentWithSpace(byteCount: number, record: LogRecord): FoundSegment | undefined {
    const current = this.#currentSegment();
    const startsAnew = record.change.type === "snapshotInstalled" && (current?.end ?? 0) > 0;
    const isFull = current === undefined || current.end + byteCount > contentBytesOf(current.byteCount);
    return isFull || startsAnew ? undefined : current;
  }

  async #nextSegment(payload: Uint8Array): Promise<FoundSegment> {
    const next = await this.#supply.take(frameBytes(payload.byteLength));
    this.#segments.push(next);
    await this.#writer?.close();
    this.#writer = undefined;
    return next;
  }

  #noteWritten(segment: FoundSegment, frame: { bytes: Uint8Array; checksum: number }, record: LogRecord): void {
    const { change } = record;
    segment.end += frame.bytes.byteLength;
    const last = change.type === "entries" ? (change.entries.at(-1) ?? change.previous) : change.position;
    segment.indexMax = Math.max(segment.indexMax, last.index);
    this.bytesWritten += frame.bytes.byteLength;
    const entryBytes = change.type === "entries" ? totalBytes(change.entries) : 0;
    this.plainBytesWritten += Math.max(frame.bytes.byteLength, entryBytes);
    this.#nextSequence += 1;
    this.#previousChecksum = frame.checksum;
    if (this.#supply.isEmpty && segment.end > contentBytesOf(segment.byteCount) / 2) this.#prepareSpareSegment();
  }

  #prepareSpareSegment(): void {
    if (this.#isPreparing) return;
    this.#isPreparing = true;
    this.#supply.prepare().then(
      () => {
        this.#isPreparing = false;
      },
      (error: unknown) => {
        this.#isPreparing = false;
        // A full disk is not fatal here: half of this segment is still free, and the next record tries again.
        if (!(error instanceof DiskFullError)) this.#failure = error;
      },
    );
  }
}

async function openWriter(disk: Disk, segment: FoundSegment): Promise<SectorWriter> {
  const file = await disk.open(segmentName(segment.ordinal));
  return new SectorWriter(file, segment, disk.checksum.bind(disk));
}

async function eraseUnfinished(disk: Disk, segment: FoundSegment): Promise<void> {
  const writer = await openWriter(disk, segment);
  await writer.append(Buffer.alloc(segment.unfinishedBytes));
  await writer.close();
  segment.unfinishedBytes = 0;
}
