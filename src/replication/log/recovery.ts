/**
 * Reads the segments at a start. Only the last write may be dropped, and only if it never finished. Any other damage
 * affects records that this voter may have acknowledged, so the voter must not continue.
 */
import { MalformedError } from "../encoding/byte-codec.ts";
import { DamagedVoterError } from "../ports.ts";
import type { Disk } from "./disk.ts";
import { hasLaterFrame, readFrame, usedBytes } from "./frame.ts";
import type { LogRecord } from "./log-record.ts";
import { unpackLogRecord } from "./packed-record.ts";
import { ReplayedLog } from "./replayed-log.ts";
import { readContent, sectorContentBytes } from "./sectors.ts";
import { segmentName, segmentOrdinal } from "./segment-name.ts";

/** One segment file. */
export interface FoundSegment {
  readonly ordinal: number;
  readonly byteCount: number;
  /** Where the next frame begins in the file's content. */
  end: number;
  /** The highest entry index in the segment; 0 if it has no entries. */
  indexMax: number;
  /** The bytes already written in the last, partly filled sector. */
  tail: Buffer;
  /** The size of an unfinished write after `end`, which must be zeroed before the next write. */
  unfinishedBytes: number;
}

export interface Recovery {
  readonly log: ReplayedLog;
  /** The segments, oldest first. The last may be empty. */
  readonly segments: FoundSegment[];
  /** The sequence number of the next frame, and the checksum of the frame before it. */
  nextSequence: number;
  previousChecksum: number;
}

/**
 * Reads and replays all log segments, without changing the disk. `durableSequence` is the last record known to be on
 * disk, or 0. Throws `DamagedVoterError` if an acknowledged record may be damaged.
 */
export async function recoverLog(disk: Disk, durableSequence: number): Promise<Recovery> {
  const ordinals = (await disk.list()).map(segmentOrdinal).filter((ordinal) => ordinal !== undefined);
  ordinals.sort((a, b) => a - b);
  const recovery: Recovery = { log: new ReplayedLog(), segments: [], nextSequence: 1, previousChecksum: 0 };
  for (const [place, ordinal] of ordinals.entries()) {
    if (ordinal !== (ordinals[0] ?? 0) + place)
      throw damagedLogError(segmentName(ordinal - 1), 0, "the file is missing");
    await readSegment(disk, ordinal, recovery);
  }
  if (recovery.nextSequence <= durableSequence) {
    const last = recovery.segments.findLast(({ end }) => end > 0);
    throw damagedLogError(segmentName(last?.ordinal ?? 1), last?.end ?? 0, "durable records are missing");
  }
  return recovery;
}

async function readSegment(disk: Disk, ordinal: number, recovery: Recovery): Promise<void> {
  const bytes = await disk.read(segmentName(ordinal));
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const checksum = disk.checksum.bind(disk);
  const segment = { bytes: readContent(file, ordinal, checksum), fileBytes: file.byteLength };
  const found = emptySegment(ordinal, file.byteLength);
  const unfinishedBefore = recovery.segments.find((each) => each.unfinishedBytes > 0);
  const emptyBefore = recovery.segments.find((each) => each.end === 0);
  recovery.segments.push(found);
  for (;;) {
    const reading = readFrame(segment, found.end, checksum);
    if (reading.kind === "end") break;
    // An empty earlier segment means damage: a new segment is begun only after the previous one has a record.
    if (emptyBefore !== undefined)
      throw damagedLogError(segmentName(emptyBefore.ordinal), 0, "its records are missing");
    const broken = unfinishedBefore ?? found;
    if (reading.kind === "frame" && unfinishedBefore === undefined) {
      const { frame } = reading;
      const isFirst = recovery.log.recordCount === 0;
      const follows = frame.sequence === recovery.nextSequence && frame.previousChecksum === recovery.previousChecksum;
      if (!isFirst && !follows)
        throw damagedLogError(segmentName(ordinal), found.end, "a record does not follow its predecessor");
      const record = parseRecord(frame.payload, ordinal, found.end);
      if (!recovery.log.add(record))
        throw damagedLogError(segmentName(ordinal), found.end, "entries before this record are missing");
      found.indexMax = Math.max(found.indexMax, indexMaxOf(record));
      found.end = frame.end;
      recovery.nextSequence = frame.sequence + 1;
      recovery.previousChecksum = frame.checksum;
      continue;
    }
    const isTail =
      reading.kind === "damaged" &&
      reading.isUnfinished &&
      unfinishedBefore === undefined &&
      !hasLaterFrame(segment, found.end, recovery.nextSequence, checksum);
    if (!isTail) throw damagedLogError(segmentName(broken.ordinal), broken.end, "a record is damaged");
    found.unfinishedBytes = usedBytes(segment) - found.end;
    break;
  }
  // Copy the bytes, because a view would keep the whole segment in memory.
  found.tail = Buffer.from(segment.bytes.subarray(found.end - (found.end % sectorContentBytes), found.end));
}

export function emptySegment(ordinal: number, byteCount: number): FoundSegment {
  return { ordinal, byteCount, end: 0, indexMax: 0, tail: Buffer.alloc(0), unfinishedBytes: 0 };
}

function parseRecord(payload: Uint8Array, ordinal: number, at: number): LogRecord {
  try {
    return unpackLogRecord(payload);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw damagedLogError(segmentName(ordinal), at, error.message);
  }
}

function indexMaxOf({ change }: LogRecord): number {
  return change.type === "entries" ? (change.entries.at(-1)?.index ?? change.previous.index) : change.position.index;
}

function damagedLogError(file: string, at: number, what: string): DamagedVoterError {
  return new DamagedVoterError(`the Raft log of this voter is damaged (${file} at byte ${at}: ${what})`);
}
