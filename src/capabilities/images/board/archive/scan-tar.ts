/** Finds the entries of a tar archive in one pass, without unpacking anything. */
import { Readable } from "node:stream";
import tarStream from "tar-stream";
import { finishDigest, newHash } from "../bytes.ts";

export interface TarEntry {
  /** The entry's path, without a leading `./`. */
  readonly name: string;
  /** `file`, `symlink`, `link`, `directory` and others. */
  readonly type: string;
  readonly linkname: string;
  /** Offset of the entry's content in the archive. */
  readonly start: number;
  readonly size: number;
}

export interface HashedEntry extends TarEntry {
  readonly digest: string;
}

/** Yields each entry with its digest. `onHeader` may throw to stop early. Chunks must not share a buffer. */
export async function* scanTar(
  chunks: AsyncIterable<Uint8Array>,
  onHeader: (entry: TarEntry) => void = () => {},
  onContent?: (entry: TarEntry, chunk: Uint8Array) => Promise<void> | undefined,
): AsyncGenerator<HashedEntry, void, undefined> {
  const extract = tarStream.extract();
  const source = Readable.from(chunks, { highWaterMark: 1 });
  source.on("error", (error) => extract.destroy(error)).pipe(extract as unknown as NodeJS.WritableStream);
  try {
    for await (const content of extract) {
      const { name, type, linkname } = content.header;
      // A directory has no content, whatever size its header states. The library would wait for that content for ever.
      if (type === "directory") content.header.size = 0;
      const { size = 0 } = content.header;
      // The library returns null for a size that it cannot decode, and would wait for ever, too.
      if (!Number.isSafeInteger(size)) throw new Error("a header has an invalid size");
      const start = Number(Reflect.get(content.header, "byteOffset"));
      const entry = { name: name.replace(/^(\.\/)+/, ""), type: type ?? "", linkname: linkname ?? "", start, size };
      onHeader(entry);
      const hash = newHash();
      for await (const chunk of content as AsyncIterable<Uint8Array>) {
        hash.update(chunk);
        await onContent?.(entry, chunk);
      }
      yield { ...entry, digest: finishDigest(hash) };
    }
  } finally {
    source.destroy();
  }
}
