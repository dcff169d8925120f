/**
 * The frame around each record of a segment. It tells a whole record from a damaged one, and damage from a write that
 * was cut short.
 *
 * Header of 32 bytes, little-endian: magic, payload length, sequence number (64 bits), checksum of the frame before,
 * size of the segment file, checksum of this frame (the header so far and all that follows the header), checksum of the
 * header. Then the payload, and at least two end marks up to a multiple of 8. Frames follow one another in the content
 * of the segment's sectors, which is zeros where nothing was written.
 */
import type { Disk } from "./disk.ts";
import { sectorContentBytes } from "./sectors.ts";

const magic = 0x4c4d5242;
/** The padding byte of a frame. There are at least two, so that one zeroed byte cannot make a sector look unwritten. */
const endMark = 0xa5;
const endMarksMin = 2;
const headerBytes = 32;
const checksumAt = 24;
const headerChecksumAt = 28;
const alignment = 8;

type Checksum = Disk["checksum"];

export interface Frame {
  readonly sequence: number;
  readonly previousChecksum: number;
  readonly checksum: number;
  readonly payload: Uint8Array;
  /** Where the next frame starts. */
  readonly end: number;
}

export type FrameReading =
  | { readonly kind: "frame"; readonly frame: Frame }
  /** The end of the written data: only zeros follow. */
  | { readonly kind: "end" }
  /** A damaged frame. `isUnfinished` means that one of its sectors was never written, as after a power cut. */
  | { readonly kind: "damaged"; readonly isUnfinished: boolean };

export interface FramePlace {
  readonly sequence: number;
  readonly previousChecksum: number;
  /** Size of the segment file. */
  readonly segmentBytes: number;
}

export function encodeFrame(
  { sequence, previousChecksum, segmentBytes }: FramePlace,
  payload: Uint8Array,
  checksum: Checksum,
): { readonly bytes: Buffer; readonly checksum: number } {
  const bytes = Buffer.alloc(frameBytes(payload.byteLength), endMark);
  bytes.writeUInt32LE(magic, 0);
  bytes.writeUInt32LE(payload.byteLength, 4);
  bytes.writeBigUInt64LE(BigInt(sequence), 8);
  bytes.writeUInt32LE(previousChecksum, 16);
  bytes.writeUInt32LE(segmentBytes, 20);
  bytes.set(payload, headerBytes);
  const frameChecksum = checksum(bytes.subarray(headerBytes), checksum(bytes.subarray(0, checksumAt)));
  bytes.writeUInt32LE(frameChecksum, checksumAt);
  bytes.writeUInt32LE(checksum(bytes.subarray(0, headerChecksumAt)), headerChecksumAt);
  return { bytes, checksum: frameChecksum };
}

/** The size of a frame around a payload of this size. */
export function frameBytes(payloadBytes: number): number {
  return Math.ceil((headerBytes + payloadBytes + endMarksMin) / alignment) * alignment;
}

/** The content of a segment file. */
export interface SegmentContent {
  readonly bytes: Buffer;
  /** Size of the file. */
  readonly fileBytes: number;
}

export function readFrame(content: SegmentContent, at: number, checksum: Checksum): FrameReading {
  const { bytes: segment, fileBytes } = content;
  const header = segment.subarray(at, at + headerBytes);
  // A truncated header that is not all zeros means that the file was cut short or its bytes have changed.
  if (header.byteLength < headerBytes && !isZero(header)) return { kind: "damaged", isUnfinished: false };
  if (isZero(header)) {
    return isZero(segment.subarray(at)) ? { kind: "end" } : { kind: "damaged", isUnfinished: true };
  }
  if (!isHeaderIntact(header, checksum)) {
    return { kind: "damaged", isUnfinished: isUnfinished(segment, at, at + headerBytes) };
  }
  const payloadBytes = header.readUInt32LE(4);
  const end = at + frameBytes(payloadBytes);
  if (header.readUInt32LE(20) !== fileBytes || end > segment.byteLength)
    return { kind: "damaged", isUnfinished: false };
  const payload = segment.subarray(at + headerBytes, at + headerBytes + payloadBytes);
  const frameChecksum = header.readUInt32LE(checksumAt);
  const body = segment.subarray(at + headerBytes, end);
  if (checksum(body, checksum(header.subarray(0, checksumAt))) !== frameChecksum) {
    return { kind: "damaged", isUnfinished: isUnfinished(segment, at, end) };
  }
  const sequence = Number(header.readBigUInt64LE(8));
  return {
    kind: "frame",
    frame: { sequence, previousChecksum: header.readUInt32LE(16), checksum: frameChecksum, payload, end },
  };
}

/** Returns the payload behind an intact header without checking it, for a reader that has checksums of its own. */
export function readUncheckedPayload({ bytes }: SegmentContent, at: number): Buffer {
  return bytes.subarray(at + headerBytes, at + headerBytes + bytes.readUInt32LE(at + 4));
}

/** Finds the intact headers from `at` on, also those behind damage. The rest of their frames may be damaged. */
export function* findHeaders(
  { bytes: segment }: SegmentContent,
  at: number,
  checksum: Checksum,
): Generator<{ readonly at: number; readonly sequence: number }, void> {
  for (
    let place = Math.ceil(at / alignment) * alignment;
    place + headerBytes <= segment.byteLength;
    place += alignment
  ) {
    if (segment.readUInt32LE(place) === magic && isHeaderIntact(segment.subarray(place, place + headerBytes), checksum))
      yield { at: place, sequence: Number(segment.readBigUInt64LE(place + 8)) };
  }
}

/**
 * Whether a whole frame with a number above `sequence` exists anywhere from `at` on. Each write begins after the one
 * before is durable, so such a frame proves that its predecessors were durable and may have been acknowledged.
 */
export function hasLaterFrame(content: SegmentContent, at: number, sequence: number, checksum: Checksum): boolean {
  for (const header of findHeaders(content, at, checksum)) {
    if (header.sequence > sequence && readFrame(content, header.at, checksum).kind === "frame") return true;
  }
  return false;
}

/** Returns the length of the content without its trailing zeros. */
export function usedBytes({ bytes }: SegmentContent): number {
  let used = bytes.byteLength;
  while (used > 0 && bytes[used - 1] === 0) used -= 1;
  return used;
}

function isHeaderIntact(header: Buffer, checksum: Checksum): boolean {
  return (
    header.readUInt32LE(0) === magic &&
    header.readUInt32LE(headerChecksumAt) === checksum(header.subarray(0, headerChecksumAt))
  );
}

/**
 * Whether a sector of the frame was never written, as after a power cut. That is so if the frame's part in that sector
 * is all zeros, which written data never is: values are text, and `packLogRecord` checks compressed ones.
 */
function isUnfinished(segment: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to;) {
    const sectorEnd = Math.min(to, (Math.floor(at / sectorContentBytes) + 1) * sectorContentBytes);
    if (isZero(segment.subarray(at, sectorEnd))) return true;
    at = sectorEnd;
  }
  return false;
}

function isZero(bytes: Uint8Array): boolean {
  // Compares each byte with the next one natively: a loop over a segment's empty rest would delay a slow board's start.
  return (bytes[0] ?? 0) === 0 && Buffer.compare(bytes.subarray(0, -1), bytes.subarray(1)) === 0;
}
