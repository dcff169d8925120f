/**
 * Lets a segment file be reused without filling it with zeros first, which would write every byte of the log twice.
 *
 * Each 512-byte sector begins with a stamp of 8 bytes: the number of the segment it was written for, and the checksum
 * of that number. A sector of zeros, or with the stamp of an earlier segment, is unwritten and reads as zeros. A sector
 * with any other stamp is damaged. The rest of each sector is content; frames stand in the sectors' contents joined
 * together.
 */
import type { Disk, DiskFile } from "./disk.ts";

const sectorBytes = 512;
const stampBytes = 8;
export const sectorContentBytes = sectorBytes - stampBytes;
/** Most of a segment is unwritten. Comparing this many sectors at once is a hundred times as fast. */
const runSectors = 128;
const zeros = Buffer.alloc(runSectors * sectorBytes);
/** The fill byte for damaged sectors. It differs from zero ("unwritten") and from the first byte of a frame. */
const damage = 0xff;

type Checksum = Disk["checksum"];

/** Returns how many content bytes fit into a file of this size, without the sectors' stamps. */
export function contentBytesOf(fileBytes: number): number {
  return Math.floor(fileBytes / sectorBytes) * sectorContentBytes;
}

/** The size of a file with this much content. */
export function fileBytesFor(contentBytes: number): number {
  return Math.ceil(contentBytes / sectorContentBytes) * sectorBytes;
}

/** Extracts a segment file's content; sectors from the file's earlier use read as zeros. Overwrites `file`. */
export function readContent(file: Buffer, ordinal: number, checksum: Checksum): Buffer {
  const stamp = stampOf(ordinal, checksum);
  let length = 0;
  for (let at = 0; at < file.byteLength; at += sectorBytes) {
    while (at + zeros.byteLength < file.byteLength && isUnwritten(file.subarray(at, at + zeros.byteLength))) {
      file.fill(0, length, length + runSectors * sectorContentBytes);
      length += runSectors * sectorContentBytes;
      at += zeros.byteLength;
    }
    const sector = file.subarray(at, at + sectorBytes);
    // If the file was cut short inside a stamp, the incomplete stamp counts as content, so that the damage shows.
    const content = sector.byteLength > stampBytes ? sector.subarray(stampBytes) : sector;
    const isCurrent = stamp.equals(sector.subarray(0, stampBytes));
    if (isCurrent || isUnwritten(sector)) file.set(content, length);
    else file.fill(hasEarlierSegmentStamp(sector, ordinal, checksum) ? 0 : damage, length, length + content.byteLength);
    length += content.byteLength;
  }
  return file.subarray(0, length);
}

/** Whether one or more sectors contain only zeros. */
function isUnwritten(sectors: Buffer): boolean {
  return sectors.equals(zeros.subarray(0, sectors.byteLength));
}

function hasEarlierSegmentStamp(sector: Buffer, ordinal: number, checksum: Checksum): boolean {
  if (sector.byteLength < stampBytes) return false;
  const stamped = sector.readUInt32LE(0);
  return stamped < ordinal && stampOf(stamped, checksum).equals(sector.subarray(0, stampBytes));
}

function stampOf(ordinal: number, checksum: Checksum): Buffer {
  const stamp = Buffer.alloc(stampBytes);
  stamp.writeUInt32LE(ordinal, 0);
  stamp.writeUInt32LE(checksum(stamp.subarray(0, 4)), 4);
  return stamp;
}

/**
 * Appends to the content of one segment in whole sectors. A partly filled last sector is rewritten with the new bytes.
 */
export class SectorWriter {
  readonly #file: DiskFile;
  readonly #stamp: Buffer;
  #sector: number;
  /** The content of the partly filled last sector. */
  #tail: Buffer;

  /** Continues writing at `end`. `tail` holds the bytes already written in the last sector. */
  constructor(
    file: DiskFile,
    { ordinal, end, tail }: { readonly ordinal: number; readonly end: number; readonly tail: Buffer },
    checksum: Checksum,
  ) {
    this.#file = file;
    this.#stamp = stampOf(ordinal, checksum);
    this.#sector = Math.floor(end / sectorContentBytes);
    this.#tail = tail;
  }

  /** Appends the bytes. They are on disk when the promise resolves. */
  async append(bytes: Buffer): Promise<void> {
    const content = this.#tail.byteLength === 0 ? bytes : Buffer.concat([this.#tail, bytes]);
    await this.#file.write(this.#sector * sectorBytes, this.#toStampedSectors(content));
    const fullSectors = Math.floor(content.byteLength / sectorContentBytes);
    this.#sector += fullSectors;
    // Copy the bytes, because a view would keep the whole write in memory.
    this.#tail = Buffer.from(content.subarray(fullSectors * sectorContentBytes));
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #toStampedSectors(content: Buffer): Buffer {
    const sectors = Buffer.alloc(fileBytesFor(content.byteLength));
    for (let from = 0, at = 0; at < sectors.byteLength; from += sectorContentBytes, at += sectorBytes) {
      sectors.set(this.#stamp, at);
      content.copy(sectors, at + stampBytes, from, from + sectorContentBytes);
    }
    return sectors;
  }
}
