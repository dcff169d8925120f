/** Detects a compression format by its magic bytes, and decompresses the data. */
import { pipeline, Readable, type Transform } from "node:stream";
import { constants, createGunzip, createGzip } from "node:zlib";
import { regroupChunks } from "../bytes.ts";
import type { UnpackWith } from "../ports.ts";

const marks = { gzip: "1f8b", zstd: "28b52ffd", xz: "fd377a585a00", bzip2: "425a68" } as const;
export type Compression = keyof typeof marks;
const chunkSize = 256 * 1024;

export function detectCompression(head: Uint8Array): Compression | undefined {
  const hex = head.subarray(0, 6).toHex();
  // A zstd file may begin with a skippable frame, which has its own magic number.
  if (/^5.2a4d18/.test(hex)) return "zstd";
  return (["gzip", "zstd", "xz", "bzip2"] as const).find((name) => hex.startsWith(marks[name]));
}

/** Pipes the chunks through a transform stream. Errors of the input reach the reader. */
export function pipeThrough(chunks: AsyncIterable<Uint8Array>, transform: Transform): AsyncIterable<Buffer> {
  // `pipeline` removes its error listener when the input ends. An unhandled later error would crash the process.
  transform.on("error", () => {});
  return pipeline(Readable.from(chunks, { highWaterMark: 1 }), transform, () => {});
}

/** zlib's output depends on how its input is cut. Here equal bytes give equal blobs, on the laptop and on every board. */
export function gzipChunks(chunks: AsyncIterable<Uint8Array>, level = constants.Z_DEFAULT_COMPRESSION) {
  return pipeThrough(regroupChunks(chunks, chunkSize), createGzip({ chunkSize, level }));
}

export const gunzipChunks = (chunks: AsyncIterable<Uint8Array>) => pipeThrough(chunks, createGunzip({ chunkSize }));

/** Decompresses the chunks. For all but gzip it runs an external program. */
export function unpackChunks(
  chunks: AsyncIterable<Uint8Array>,
  compression: Compression | undefined,
  unpackWith: UnpackWith,
): AsyncIterable<Uint8Array> {
  if (compression === undefined) return chunks;
  return compression === "gzip" ? gunzipChunks(chunks) : unpackWith(compression, chunks);
}
