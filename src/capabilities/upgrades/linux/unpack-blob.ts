import { createReadStream, createWriteStream } from "node:fs";
import { rm } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { withFreedBuffers } from "#platform/host/large-files.ts";

/** Unpacks gzip into `path`, which is removed on disposal. Only the result is signed, so its size is limited. */
export async function unpackBlob(blob: string, path: string, bytesMax: number, signal: AbortSignal) {
  const remove = () => rm(path, { force: true });
  async function* limitSize(chunks: AsyncIterable<Buffer>) {
    let bytes = 0;
    for await (const chunk of withFreedBuffers(chunks)) {
      bytes += chunk.length;
      if (bytes > bytesMax)
        throw new Error("the file is larger than its size in the release's file list: send the release again");
      yield chunk;
    }
  }
  try {
    await pipeline(createReadStream(blob), createGunzip(), limitSize, createWriteStream(path, { mode: 0o600 }), {
      signal,
    });
  } catch (thrown) {
    await remove();
    throw thrown;
  }
  return { path, [Symbol.asyncDispose]: remove };
}
