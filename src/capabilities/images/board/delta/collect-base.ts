/** Makes a base for a listed layer from what the board has. Only the files that may serve are written to disk. */
import { type FileHandle, open, stat } from "node:fs/promises";
import { scanTar } from "../archive/scan-tar.ts";
import type { Chunks } from "../ports.ts";
import { BaseLayer } from "./base-layer.ts";
import { encodeDescription, type ListedFile } from "./file-list.ts";
import { isIndexed, nameHash, shortenDigest } from "./pieces.ts";

/** Tar archives whose chunks share no buffer, or a single file. */
export type BaseSource = { readonly archives: readonly (() => Chunks)[] } | { readonly path: string };

export interface CollectedBase {
  readonly layer: BaseLayer;
  /** For the sender; see `file-list.ts`. */
  readonly description: Buffer;
}

interface CollectOptions {
  readonly path: string;
  readonly bytesMax: number;
  readonly onRead: (bytes: number) => void;
}

interface Place {
  readonly start: number;
  readonly size: number;
}

/** Writes at most `bytesMax` to `path`. Returns undefined if the source has none of the listed files. */
export async function collectBase(
  listed: readonly ListedFile[],
  source: BaseSource,
  { path, bytesMax, onRead }: CollectOptions,
): Promise<CollectedBase | undefined> {
  const byHash = new Map<number, Place | undefined>(listed.map(({ hash }) => [hash, undefined]));
  const byName = new Map<number, Place | undefined>(listed.map(({ name }) => [name, undefined]));
  byName.delete(0);
  if ("path" in source) byName.set(nameHash(""), { start: 0, size: (await stat(source.path)).size });
  else {
    await using handle = await open(path, "w", 0o600);
    const file = new RewindableFile(handle);
    for (const read of source.archives) {
      let start = file.position;
      const fits = (size: number) => start + size <= bytesMax;
      const entries = scanTar(read(), undefined, ({ size }, chunk) => (fits(size) ? file.append(chunk) : undefined));
      for await (const entry of entries) {
        const place = { start, size: entry.size };
        const isUsable = isIndexed(entry) && fits(entry.size);
        const servesWhole = isUsable && fillIfWanted(byHash, shortenDigest(entry.digest), place);
        const servesPieces = isUsable && fillIfWanted(byName, nameHash(entry.name), place);
        if (servesWhole || servesPieces) start = file.position;
        else file.rewind(start);
      }
    }
    await file.flush();
  }
  const layer = new BaseLayer("path" in source ? source.path : path, onRead);
  const isPresent = listed.map(({ hash }) => byHash.get(hash) !== undefined);
  for (const [at, { hash, name }] of listed.entries()) {
    const place = byHash.get(hash) ?? byName.get(name);
    if (place !== undefined) layer.addFile(at, isPresent[at] ? 0 : name, place);
  }
  if (layer.isEmpty) return undefined;
  const changed = listed.filter(({ name }, at) => !isPresent[at] && name !== 0).map(({ name }) => name);
  return { layer, description: encodeDescription(isPresent, await layer.pieceHashes(changed)) };
}

function fillIfWanted(places: Map<number, Place | undefined>, key: number, place: Place): boolean {
  const isWanted = places.has(key) && places.get(key) === undefined;
  if (isWanted) places.set(key, place);
  return isWanted;
}

/** A file's use shows only at its end. Most unused files are taken back before they leave this buffer. */
class RewindableFile {
  readonly #handle: FileHandle;
  readonly #buffer = Buffer.allocUnsafeSlow(2 ** 20);
  #bufferStart = 0;
  #buffered = 0;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  get position(): number {
    return this.#bufferStart + this.#buffered;
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let done = 0; done < chunk.length;) {
      if (this.#buffered === this.#buffer.length) await this.flush();
      const part = chunk.subarray(done, done + this.#buffer.length - this.#buffered);
      this.#buffer.set(part, this.#buffered);
      this.#buffered += part.length;
      done += part.length;
    }
  }

  rewind(position: number): void {
    this.#bufferStart = Math.min(this.#bufferStart, position);
    this.#buffered = position - this.#bufferStart;
  }

  async flush(): Promise<void> {
    for (let done = 0; done < this.#buffered;) {
      const written = await this.#handle.write(this.#buffer, done, this.#buffered - done, this.#bufferStart + done);
      done += written.bytesWritten;
    }
    this.#bufferStart += this.#buffered;
    this.#buffered = 0;
  }
}
