/** What the work on differences needs of the board's disk: unpacked layers, and space that nobody else needs. */
import { countBytes } from "#lib/counted.ts";
import { imageBytesMax } from "../../contract/image-upload.ts";
import { detectCompression, unpackChunks } from "../archive/compression.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { collectBytes, limitBytes, readRange } from "../bytes.ts";
import type { Chunks } from "../ports.ts";

const spareBytesMin = 128 * 2 ** 20;

/** Reads a stored layer, unpacked. The chunks share no buffer. */
export async function* unpackBlob({ store, unpackWith, onMoved }: BoardBlobs, digest: string): Chunks {
  const file = { path: store.pathOf(digest), start: 0, size: imageBytesMax };
  const compression = detectCompression(await collectBytes(readRange({ ...file, size: 8 })));
  const plain = limitBytes(unpackChunks(readRange(file), compression, unpackWith), imageBytesMax);
  yield* countBytes(plain, (_, chunk) => onMoved(chunk.length, "disk"));
}

/** Unlike `requireSpace`, frees nothing: a difference is not worth an image or the trash. */
export async function hasSpareSpace({ store }: BoardBlobs, bytes: number): Promise<boolean> {
  return (await store.readFreeSpace()).freeBytes >= bytes + spareBytesMin;
}
