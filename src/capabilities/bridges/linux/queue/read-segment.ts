/** Names the segment files of a queue, and reads the groups of one. Sectors and frames are those of the Raft log. */
import { ignoreCodes } from "#lib/errors.ts";
import type { Disk } from "#replication/log/disk.ts";
import { findHeaders, readFrame, readUncheckedPayload, type SegmentContent } from "#replication/log/frame.ts";
import { readContent } from "#replication/log/sectors.ts";

export interface Segment {
  readonly ordinal: number;
  /** The position of its first message. The next segment's `first` is its end, so a damaged file's loss is known. */
  readonly first: number;
  readonly bytes: number;
}

export interface Group {
  /** The position after its last message. This is the sequence number of its frame. */
  readonly end: number;
  /** The offset of its frame in the segment's content. */
  readonly at: number;
  readonly bytes: Buffer;
}

export interface SegmentReading {
  readonly groups: Group[];
  /** The groups whose frame has an intact header, and damage behind it. */
  readonly damagedGroups: Group[];
  /** The content up to the end of the last readable group. */
  readonly written: Buffer;
  /** What follows that group: nothing, a write that a power cut has interrupted, or damage. */
  readonly tail: "clean" | "unfinished" | "damaged";
  /** The highest end that a header in a damaged tail names, or 0. */
  readonly damagedEnd: number;
}

export function formatSegmentName({ ordinal, first, bytes }: Segment): string {
  return `${String(ordinal).padStart(10, "0")}-${first}-${bytes}.segment`;
}

export function parseSegmentName(name: string): Segment | undefined {
  const match = /^(\d{10})-([1-9]\d*)-([1-9]\d*)\.segment$/.exec(name);
  return match === null ? undefined : { ordinal: Number(match[1]), first: Number(match[2]), bytes: Number(match[3]) };
}

/** Reads all intact groups, also those behind damage. A file that is missing or unreadable counts as damaged. */
export async function readSegment(disk: Disk, segment: Segment): Promise<SegmentReading> {
  const read = await disk.read(formatSegmentName(segment)).catch(ignoreCodes("ENOENT", "EIO", "EBADMSG", "EUCLEAN"));
  const file = viewAsBuffer(read ?? new Uint8Array());
  const isWhole = file.byteLength === segment.bytes;
  const content = { bytes: readContent(file, segment.ordinal, disk.checksum), fileBytes: segment.bytes };
  const groups: Group[] = [];
  const damagedGroups: Group[] = [];
  let writtenBytes = 0;
  for (const { at, sequence } of findHeaders(content, 0, disk.checksum)) {
    // A header inside an intact frame is part of a user's payload.
    const reading = at < writtenBytes ? undefined : readFrame(content, at, disk.checksum);
    if (reading?.kind === "damaged")
      damagedGroups.push({ end: sequence, at, bytes: readUncheckedPayload(content, at) });
    if (reading?.kind !== "frame") continue;
    groups.push({ end: reading.frame.sequence, at, bytes: viewAsBuffer(reading.frame.payload) });
    writtenBytes = reading.frame.end;
  }
  const tail = isWhole ? classifyTail(content, writtenBytes, disk) : "damaged";
  const lostHeaders = tail === "damaged" ? [...findHeaders(content, writtenBytes, disk.checksum)] : [];
  return {
    groups,
    damagedGroups,
    written: content.bytes.subarray(0, writtenBytes),
    tail,
    damagedEnd: lostHeaders.at(-1)?.sequence ?? 0,
  };
}

function classifyTail(content: SegmentContent, at: number, disk: Disk): SegmentReading["tail"] {
  const reading = readFrame(content, at, disk.checksum);
  if (reading.kind !== "damaged") return "clean";
  return reading.isUnfinished ? "unfinished" : "damaged";
}

function viewAsBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
