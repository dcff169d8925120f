/** The file of a blob during its download. It is append-only, and a power cut loses only its last few MB. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { finishDigest, newHash } from "../bytes.ts";
import type { Blob, Chunks } from "../ports.ts";

/** Bytes per flush. One step is flushed while the next is written, so a power cut loses at most two steps. */
const flushBytes = 1.25 * 2 ** 20;
const blockBytes = 4_096;
const zeros = Buffer.alloc(blockBytes);

export class Spool {
  readonly blob: Blob;
  readonly #file: FileHandle;
  readonly #onCut: () => void;
  #hash = newHash();
  #bytes = 0;
  #isFed = false;
  #changed = Promise.withResolvers<void>();
  #flushStartedAt = 0;
  #flushing = Promise.resolve();

  private constructor(blob: Blob, file: FileHandle, onCut: () => void) {
    this.#onCut = onCut;
    this.blob = blob;
    this.#file = file;
  }

  /** Opens the file to resume its download. `onCut` is called whenever bytes may be dropped. */
  static async open(path: string, blob: Blob, onCut = () => {}): Promise<Spool> {
    const spool = new Spool(blob, await open(path, constants.O_RDWR | constants.O_CREAT, 0o600), onCut);
    try {
      const { size } = await spool.#file.stat();
      if (size > 0) await spool.truncateTo(await spool.#countIntactBytes(Math.min(size, blob.size)));
      return spool;
    } catch (thrown) {
      await spool.close();
      throw thrown;
    }
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Resolves when bytes are appended or appending stops; undefined if appending has stopped already. */
  get growing(): Promise<void> | undefined {
    return this.#isFed ? this.#changed.promise : undefined;
  }

  /** Appends chunks until they end or the blob is complete. Written bytes stay if `chunks` throws. */
  async append(chunks: Chunks, onBytes: (count: number) => void): Promise<void> {
    this.#isFed = true;
    try {
      for await (const whole of chunks) {
        const chunk = whole.subarray(0, this.blob.size - this.#bytes);
        await this.#write(chunk);
        onBytes(chunk.length);
        if (this.#bytes === this.blob.size) break;
      }
    } finally {
      this.#isFed = false;
      this.#wakeReaders();
    }
  }

  /** Whether the bytes match the blob's digest. If so, they are flushed to disk. */
  async verifyAndFlush(): Promise<boolean> {
    if (finishDigest(this.#hash.copy()) !== this.blob.digest) return false;
    await this.#flushing;
    await this.#file.datasync();
    return true;
  }

  async truncateTo(bytes: number): Promise<void> {
    this.#onCut();
    this.#bytes = 0;
    await this.#file.truncate(bytes);
    this.#hash = newHash();
    const buffer = Buffer.allocUnsafe(Math.min(bytes, 256 * 1024));
    for (let at = 0; at < bytes; at += buffer.length) {
      const { bytesRead } = await this.#file.read(buffer, 0, buffer.length, at);
      this.#hash.update(buffer.subarray(0, bytesRead));
    }
    this.#bytes = bytes;
    this.#flushStartedAt = bytes;
  }

  async close(): Promise<void> {
    await this.#flushing.catch(() => {});
    await this.#file.close();
  }

  async #write(chunk: Uint8Array): Promise<void> {
    for (let done = 0; done < chunk.length;)
      done += (await this.#file.write(chunk, done, chunk.length - done, this.#bytes + done)).bytesWritten;
    this.#hash.update(chunk);
    this.#bytes += chunk.length;
    this.#wakeReaders();
    if (this.#bytes - this.#flushStartedAt < flushBytes) return;
    await this.#flushing;
    this.#flushStartedAt = this.#bytes;
    this.#flushing = this.#file.datasync();
    // The next step awaits this flush and throws its error.
    this.#flushing.catch(() => {});
  }

  #wakeReaders(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  /** Counts the bytes that survived a power cut. Lost blocks read as zeros, which compressed data does not contain. */
  async #countIntactBytes(size: number): Promise<number> {
    const start = Math.max(0, Math.floor((size - 3 * flushBytes) / blockBytes)) * blockBytes;
    const tail = Buffer.allocUnsafe(size - start);
    await this.#file.read(tail, 0, tail.length, start);
    for (let at = 0; at < tail.length; at += blockBytes) {
      const block = tail.subarray(at, at + blockBytes);
      // A block that was only partly written before the power cut ends in zeros.
      const end = block.subarray(-64);
      if (end.equals(zeros.subarray(0, end.length))) return start + at;
    }
    return size;
  }
}
