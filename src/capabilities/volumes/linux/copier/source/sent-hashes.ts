/** Keeps the block hashes of the files sent so far in one transfer, so that a later pass sends only new changes. */
import { createCipheriv, randomBytes } from "node:crypto";
import { segmentHashesBytesMax } from "../../../board/transfer/block-hashes.ts";
import type { Channel } from "../../../board/transfer/channel.ts";
import { badPeerError } from "../../../board/transfer/copy-error.ts";
import { computeDigest } from "../../../board/transfer/listing.ts";
import type { Content } from "../../../board/transfer/messages.ts";
import { type Extent, Scratch } from "../scratch.ts";

/** This much memory holds the hashes of a gigabyte of changed files. */
const memoryBytes = 4 * 2 ** 20;
/** The most files whose hashes are kept. The limit is lower for small files, which are cheap to send again. */
const filesMax = { small: 10_000, large: 30_000 };
const smallBytesMax = 64 * 1024;
const forgottenBits = 2 ** 22;
const tagBytes = 16;
/** The size of a segment's header, which has its index, the length of its hashes, and its Poly1305 tag. */
const headerBytes = 8 + tagBytes;

interface SegmentHashes {
  readonly index: number;
  readonly tag: Buffer;
  readonly hashes: Buffer;
}

export class SentHashes implements AsyncDisposable {
  readonly #scratch: Scratch;
  readonly #files = new Map<string, Extent>();
  /** A bitmap by key hash. A bit is set if a file with such a key was sent, and its hashes are not kept. */
  readonly #forgotten = Buffer.alloc(forgottenBits / 8);
  readonly #key = randomBytes(32);

  constructor(scratchDirectory: string) {
    this.#scratch = new Scratch(scratchDirectory, memoryBytes);
  }

  /**
   * Poly1305 of a whole segment. Without SHA instructions, this detects an unchanged segment several times faster than
   * the block hashes do. One nonce is enough, because neither key nor tags leave this board.
   */
  tagOf(segment: Buffer): Buffer | undefined {
    if (segment.length <= smallBytesMax) return undefined;
    const cipher = createCipheriv("chacha20-poly1305", this.#key, Buffer.alloc(12), { authTagLength: tagBytes });
    cipher.setAAD(segment, { plaintextLength: 0 }).final();
    return cipher.getAuthTag();
  }

  find(content: Content): Extent | undefined {
    return this.#files.get(contentKey(content));
  }

  /** Whether the file may have been sent without keeping its hashes. The receiver's hashes are then outdated. */
  mayBeForgotten(content: Content): boolean {
    const { byte, mask } = bitmapPosition(contentKey(content));
    return (this.#forgotten.readUInt8(byte) & mask) !== 0;
  }

  /** Fetches a file's block hashes from the receiving board's last complete copy. */
  async fetch(content: Content, channel: Channel): Promise<Extent> {
    await channel.send({ type: "askHashes", ...content });
    const at = this.#scratch.length;
    for (let last = -1; ;) {
      const answer = await channel.expect("hashes", "done");
      if (answer.type === "done") return { at, length: this.#scratch.length - at };
      if (answer.segment <= last || answer.payload.length > segmentHashesBytesMax) throw badPeerError("invalid hashes");
      last = answer.segment;
      await this.#appendSegmentHashes(answer.segment, answer.payload);
    }
  }

  async *segments({ at, length }: Extent): AsyncGenerator<SegmentHashes, undefined, undefined> {
    for (let next = at; next < at + length;) {
      const header = await this.#scratch.read({ at: next, length: headerBytes });
      const hashes = await this.#scratch.read({ at: next + headerBytes, length: header.readUInt32BE(4) });
      yield { index: header.readUInt32BE(0), tag: header.subarray(8), hashes };
      next += headerBytes + hashes.length;
    }
  }

  /** Returns a function that stores the file's new block hashes in place of the old ones. One file at a time. */
  createHashWriter(content: Content, size: number): (index: number, hashes: Buffer, tag?: Buffer) => Promise<void> {
    const key = contentKey(content);
    if (!this.#files.has(key) && this.#files.size >= (size > smallBytesMax ? filesMax.large : filesMax.small)) {
      const { byte, mask } = bitmapPosition(key);
      this.#forgotten[byte] = this.#forgotten.readUInt8(byte) | mask;
      return async () => {};
    }
    const extent = { at: this.#scratch.length, length: 0 };
    this.#files.set(key, extent);
    return async (...segment) => {
      const { length } = await this.#appendSegmentHashes(...segment);
      extent.length += length;
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#scratch[Symbol.asyncDispose]();
  }

  #appendSegmentHashes(index: number, hashes: Buffer, tag: Buffer = Buffer.alloc(tagBytes)): Promise<Extent> {
    const bytes = Buffer.concat([Buffer.alloc(8), tag, hashes]);
    bytes.writeUInt32BE(index, 0);
    bytes.writeUInt32BE(hashes.length, 4);
    return this.#scratch.append(bytes);
  }
}

function bitmapPosition(key: string): { readonly byte: number; readonly mask: number } {
  const bit = Number.parseInt(key.slice(0, 8), 16) % forgottenBits;
  return { byte: bit >> 3, mask: 1 << (bit & 7) };
}

/** Returns a file's map key. It is a digest, because a path string would keep its whole page in memory. */
function contentKey({ path, inode }: Content): string {
  return computeDigest(inode === undefined ? path : `/${inode}`);
}
