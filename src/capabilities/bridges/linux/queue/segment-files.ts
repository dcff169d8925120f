/**
 * The segment files of one queue: appends groups to the newest, and reuses or removes those that are no longer needed.
 * The caller runs one operation at a time.
 */
import { assert } from "#lib/assert.ts";
import { ignoreMissing } from "#lib/errors.ts";
import type { Disk } from "#replication/log/disk.ts";
import { encodeFrame, frameBytes } from "#replication/log/frame.ts";
import { contentBytesOf, fileBytesFor, SectorWriter, sectorContentBytes } from "#replication/log/sectors.ts";
import { DiskFullError } from "#replication/ports.ts";
import { formatSegmentName, type Group, parseSegmentName, type Segment } from "./read-segment.ts";

/** A file gets its real name once it is complete, so that a power cut leaves no short segment. */
const unfinishedName = "unfinished";
/** A backlog leaves this much of the disk to the board's other data. Its first two segments may take from it. */
const freeBytesMin = 16 * 2 ** 20;
/** A backlog up to the default of `keep.size` may use the disk's reserve, so that a crowded board still keeps readings. */
const smallBacklogBytesMax = 100 * 2 ** 20;

/** Drops take a whole segment, so a segment is a small part of the limit. A very large queue gets fewer, larger files. */
function chooseSegmentBytes(limitBytes: number): number {
  const bytes = Math.min(limitBytes / 32, Math.max(256 * 1024, limitBytes / 2_048), 4 * 2 ** 20);
  return Math.ceil(bytes / 4_096) * 4_096;
}

export class SegmentFiles {
  /** The most bytes that all files may have together. */
  limitBytes: number;
  /** The part of the reserved space on the disk that a new file must leave free. */
  reserveShare = 1;
  readonly #disk: Disk;
  readonly #segments: Segment[];
  readonly #reservedBytes: number;
  #writer: SectorWriter | undefined;
  #writtenBytes = 0;
  #lastOrdinal: number;

  /** `reservedBytes` is the free space that a large backlog leaves on the disk. */
  static async open(disk: Disk, limitBytes: number, reservedBytes = 0): Promise<SegmentFiles> {
    const segments = (await disk.list()).flatMap((name) => parseSegmentName(name) ?? []);
    segments.sort((one, other) => one.ordinal - other.ordinal);
    return new SegmentFiles(disk, segments, limitBytes, reservedBytes);
  }

  private constructor(disk: Disk, segments: Segment[], limitBytes: number, reservedBytes: number) {
    this.#disk = disk;
    this.#reservedBytes = reservedBytes;
    this.#segments = segments;
    this.#lastOrdinal = segments.at(-1)?.ordinal ?? 0;
    this.limitBytes = limitBytes;
  }

  /** Oldest first. */
  get segments(): readonly Segment[] {
    return this.#segments;
  }

  /** The size of the largest group that still fits into the newest segment. Negative if none does. */
  get spaceBytes(): number {
    const newest = this.#segments.at(-1);
    if (newest === undefined || this.#writer === undefined) return -1;
    return contentBytesOf(newest.bytes) - this.#writtenBytes - frameBytes(0);
  }

  /** Whether at least half of a usual segment is free in the newest one. */
  get hasAmpleSpace(): boolean {
    return this.spaceBytes >= chooseSegmentBytes(this.limitBytes) / 2;
  }

  /** Prepares to append to the newest segment, behind its content `written`. */
  async continueAfter(written: Buffer): Promise<void> {
    const newest = this.#segments.at(-1);
    assert(newest !== undefined, "only an existing segment is continued");
    const end = written.byteLength;
    const tail = Buffer.from(written.subarray(end - (end % sectorContentBytes)));
    const file = await this.#disk.open(formatSegmentName(newest));
    this.#writer = new SectorWriter(file, { ordinal: newest.ordinal, end, tail }, this.#disk.checksum);
    this.#writtenBytes = end;
  }

  /**
   * Begins a segment with space for a group of `groupBytes`, in the oldest file if that lies before `savedCursor`. On a
   * full disk it is enough that the file lies before `cursor`: saving the cursor may need this very segment.
   */
  async beginSegment(first: number, groupBytes: number, savedCursor: number, cursor: number): Promise<void> {
    const neededBytes = fileBytesFor(frameBytes(0) + groupBytes);
    const bytes = Math.max(chooseSegmentBytes(this.limitBytes), neededBytes);
    const [oldest, second] = this.#segments;
    try {
      if (oldest?.bytes === bytes && second !== undefined && second.first <= savedCursor)
        await this.#reuse(oldest, first);
      else await this.#create(first, bytes);
    } catch (error) {
      const isReusable = oldest !== undefined && oldest.bytes >= neededBytes && (second?.first ?? first) <= cursor;
      if (!(error instanceof DiskFullError && isReusable)) throw error;
      await this.#reuse(oldest, first);
    }
    // Until here the old segment has stayed open: after a failure, a smaller group may still fit into it.
    await this.close();
    await this.continueAfter(Buffer.alloc(0));
  }

  /** Resolves when the group is on the disk. After a failure, the next group begins a new segment. */
  async append(bytes: Buffer, end: number): Promise<Group> {
    const newest = this.#segments.at(-1);
    assert(newest !== undefined && this.#writer !== undefined, "a segment is begun before a group is written");
    const place = { sequence: end, previousChecksum: 0, segmentBytes: newest.bytes };
    const frame = encodeFrame(place, bytes, this.#disk.checksum).bytes;
    const at = this.#writtenBytes;
    try {
      await this.#writer.append(frame);
    } catch (error) {
      // An empty segment is kept for the next try. Otherwise a failing disk would fill the limit with empty ones.
      if (at > 0) await this.close();
      throw error;
    }
    this.#writtenBytes += frame.byteLength;
    return { end, at, bytes };
  }

  /** Returns the oldest position that may stay. One segment of the limit is left for the file that is reused next. */
  findOldestWithinLimit(limitBytes: number): number {
    let bytes = chooseSegmentBytes(this.limitBytes);
    const tooOld = this.#segments.findLastIndex((segment) => {
      bytes += segment.bytes;
      return bytes > limitBytes;
    });
    return tooOld < 0 ? 0 : (this.#segments.at(Math.min(tooOld + 1, this.#segments.length - 1))?.first ?? 0);
  }

  /** Returns the size of the segments from the one with this position on, without the unused end of the newest. */
  measureBytesFrom(position: number): number {
    const from = Math.max(
      0,
      this.#segments.findLastIndex((segment) => segment.first <= position),
    );
    return this.#segments.slice(from).reduce((sum, { bytes }) => sum + bytes, 0) - Math.max(0, this.spaceBytes);
  }

  /** Removes the oldest file if it lies before the saved cursor and is not kept for reuse. Returns whether it did. */
  async removeUnneeded(savedCursor: number): Promise<boolean> {
    const [oldest, second, third] = this.#segments;
    if (oldest === undefined || second === undefined || second.first > savedCursor) return false;
    const isLastUnneeded = third === undefined || third.first > savedCursor;
    if (isLastUnneeded && oldest.bytes === chooseSegmentBytes(this.limitBytes)) return false;
    await this.#disk.remove(formatSegmentName(oldest)).catch(ignoreMissing);
    this.#segments.shift();
    return true;
  }

  async close(): Promise<void> {
    const writer = this.#writer;
    this.#writer = undefined;
    await writer?.close();
  }

  async #create(first: number, bytes: number): Promise<void> {
    const isLarge = this.measureBytesFrom(0) > smallBacklogBytesMax;
    const leftBytes = this.reserveShare * Math.max(freeBytesMin, isLarge ? this.#reservedBytes : 0);
    if (this.#segments.length >= 2 && (await this.#disk.freeBytes()) < bytes + leftBytes) throw new DiskFullError();
    await this.#disk.remove(unfinishedName).catch(ignoreMissing);
    await this.#disk.create(unfinishedName, bytes);
    await this.#addSegment(unfinishedName, first, bytes);
  }

  async #reuse(oldest: Segment, first: number): Promise<void> {
    // The file leaves the list even if renaming fails, so that a file that somebody has deleted is not tried again.
    this.#segments.shift();
    await this.#addSegment(formatSegmentName(oldest), first, oldest.bytes);
  }

  async #addSegment(fileName: string, first: number, bytes: number): Promise<void> {
    this.#lastOrdinal += 1;
    const segment = { ordinal: this.#lastOrdinal, first, bytes };
    await this.#disk.rename(fileName, formatSegmentName(segment));
    this.#segments.push(segment);
  }
}
