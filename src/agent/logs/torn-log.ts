/** A power cut may leave a partial entry or zeros at a log's end. Engines then fail, and lose earlier lines. */
import { type FileHandle, open, truncate } from "node:fs/promises";
import { ignoreMissing } from "#lib/errors.ts";

const blockBytes = 16 * 1024;
const lineFeed = 10;

/** Cuts an incomplete last entry off the log of an ended container. Writes nothing if the log is intact. */
export async function truncatePartialEntry(path: string): Promise<void> {
  await using file = await open(path).catch(ignoreMissing);
  if (file === undefined) return;
  const { size } = await file.stat();
  const wholeBytes = await endOfLastLine(file, size);
  if (wholeBytes < size) await truncate(path, wholeBytes);
}

async function endOfLastLine(file: FileHandle, size: number): Promise<number> {
  const block = Buffer.alloc(blockBytes);
  for (let end = size; end > 0; end -= blockBytes) {
    const start = Math.max(0, end - blockBytes);
    const { bytesRead } = await file.read(block, 0, end - start, start);
    const found = block.subarray(0, bytesRead).lastIndexOf(lineFeed);
    if (found >= 0) return start + found + 1;
  }
  return 0;
}
