/**
 * Reads a stream in large chunks. TLS delivers 16 kB at a time, and writing and hashing each piece would cost several
 * times the download itself. Reading continues while the caller processes a chunk.
 */
import { finished, type Readable } from "node:stream";

const chunkBytes = 256 * 1024;
/** On a slow link, a chunk holds the bytes that arrived within this time. */
const gatherMs = 50;

export class Gatherer {
  totalBytes = 0;
  readonly #stream: Readable;
  #parts: Buffer[] = [];
  #bytes = 0;
  #end: { readonly error: unknown } | undefined;
  #joined = Buffer.alloc(0);
  #wake: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(stream: Readable) {
    this.#stream = stream;
    stream.on("data", (part: Buffer) => {
      this.#parts.push(part);
      this.#bytes += part.length;
      this.totalBytes += part.length;
      if (this.#bytes < chunkBytes) return this.#wakeSoon();
      stream.pause();
      this.#wake?.();
    });
    finished(stream, (error) => {
      // Keeps the bytes that arrived before the connection broke, so that they are not downloaded again.
      for (let rest: Buffer | null = stream.removeAllListeners("data").read(); rest !== null; rest = stream.read()) {
        this.#parts.push(rest);
        this.#bytes += rest.length;
      }
      this.#end = { error };
      this.#wake?.();
    });
  }

  /** Returns the next chunk, reusing the previous buffer. Undefined at the end; a stream error comes after all bytes. */
  async next(): Promise<Buffer | undefined> {
    if (this.#end === undefined && this.#bytes < chunkBytes) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        if (this.#bytes > 0) this.#wakeSoon();
      });
      clearTimeout(this.#timer);
      [this.#wake, this.#timer] = [undefined, undefined];
    }
    const bytes = this.#bytes;
    if (bytes === 0 && this.#end?.error) throw this.#end.error;
    if (bytes === 0) return undefined;
    if (this.#joined.length < bytes) this.#joined = Buffer.allocUnsafeSlow(bytes < 16_384 ? bytes : bytes + chunkBytes);
    this.#parts.reduce((at, part) => at + part.copy(this.#joined, at), 0);
    [this.#parts, this.#bytes] = [[], 0];
    this.#stream.resume();
    return this.#joined.subarray(0, bytes);
  }

  #wakeSoon(): void {
    if (this.#wake !== undefined) this.#timer ??= setTimeout(this.#wake, gatherMs);
  }
}
