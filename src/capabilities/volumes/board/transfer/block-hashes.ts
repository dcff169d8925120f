/** Files are read in segments and compared in blocks. Zeros, holes and blocks past the end count as equal. */
import { hash } from "node:crypto";

export const blockBytes = 4_096;
export const segmentBytes = 256 * blockBytes;
const hashBytes = 16;
export const segmentHashesBytesMax = (segmentBytes / blockBytes) * hashBytes;

const zeros = Buffer.alloc(blockBytes);

/** The first half of each block's SHA-256, or zeros for a block of zeros. */
export function hashBlocks(segment: Buffer): Buffer {
  const hashes = Buffer.alloc(Math.ceil(segment.length / blockBytes) * hashBytes);
  for (let at = 0; at < segment.length; at += blockBytes) {
    const block = segment.subarray(at, at + blockBytes);
    if (block.compare(zeros, 0, block.length) === 0) continue;
    hashes.write(hash("sha256", block, "binary"), (at / blockBytes) * hashBytes, hashBytes, "latin1");
  }
  return hashes;
}

/** Adjacent changed blocks of one segment, in bytes. */
export interface Run {
  readonly at: number;
  length: number;
  readonly isHole: boolean;
}

export function findChangedRanges(before: Buffer, now: Buffer): readonly Run[] {
  if (before.equals(now)) return [];
  const runs: Run[] = [];
  for (let block = 0; block * hashBytes < Math.max(before.length, now.length); block += 1) {
    const current = readBlockHash(now, block);
    if (current === readBlockHash(before, block)) continue;
    const at = block * blockBytes;
    const isHole = current === zeroHash;
    const last = runs.at(-1);
    if (last?.isHole === isHole && last.at + last.length === at) last.length += blockBytes;
    else runs.push({ at, length: blockBytes, isHole });
  }
  return runs;
}

const zeroHash = "\0".repeat(hashBytes);

function readBlockHash(hashes: Buffer, block: number): string {
  return hashes.toString("latin1", block * hashBytes, (block + 1) * hashBytes) || zeroHash;
}
