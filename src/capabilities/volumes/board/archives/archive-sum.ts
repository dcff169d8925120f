import { createHash } from "node:crypto";

export interface ArchiveSum {
  readonly bytes: number;
  readonly sha256: string;
}

/** Counts and hashes the bytes of an archive while they pass. */
export class ArchiveSummer {
  readonly #hash = createHash("sha256");
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    this.#bytes += chunk.byteLength;
  }

  async *hashChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      this.add(chunk);
      yield chunk;
    }
  }

  /** Returns the archive's size and SHA-256. Call this once, after the last chunk. */
  result(): ArchiveSum {
    return { bytes: this.#bytes, sha256: this.#hash.digest("hex") };
  }
}
