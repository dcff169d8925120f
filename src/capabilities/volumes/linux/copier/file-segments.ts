/** Reads and writes the content of files. */
import type { BigIntStats } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { segmentBytes } from "../../board/transfer/block-hashes.ts";
import type { FileCalls } from "./file-calls.ts";

export interface Segment {
  readonly index: number;
  /** The segment's content. The buffer is reused for the next segment. */
  readonly bytes: Buffer;
}

/** Reads a file in segments, skipping holes. Ends at the size in `stats`, or earlier if the file has shrunk. */
export async function* readSegments(
  file: FileHandle,
  stats: BigIntStats,
  calls: FileCalls,
): AsyncGenerator<Segment, void, undefined> {
  const size = Number(stats.size);
  const buffer = Buffer.allocUnsafe(Math.min(size, segmentBytes));
  const hasHoles = size > segmentBytes && stats.blocks * 512n < stats.size;
  for (let index = 0; index * segmentBytes < size; index += 1) {
    if (hasHoles) index = Math.floor(((await calls.nextData(file, index * segmentBytes)) ?? Infinity) / segmentBytes);
    const at = index * segmentBytes;
    if (at >= size) return;
    const bytes = await readAt(file, buffer.subarray(0, size - at), at);
    if (bytes.length === 0) return;
    yield { index, bytes };
  }
}

/** Returns the part of `buffer` that was filled: all of it, unless the file ends first. */
export async function readAt(file: FileHandle, buffer: Buffer, at: number): Promise<Buffer> {
  let filled = 0;
  while (filled < buffer.length) {
    const { bytesRead } = await file.read(buffer, filled, buffer.length - filled, at + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
}

/** Writes all bytes at an offset, repeating short writes, which a nearly full disk causes without an error. */
export async function writeAt(file: FileHandle, bytes: Uint8Array, at: number): Promise<void> {
  for (let written = 0; written < bytes.length;)
    written += (await file.write(bytes, written, bytes.length - written, at + written)).bytesWritten;
}
