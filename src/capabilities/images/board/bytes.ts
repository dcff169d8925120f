/** Digests, and reading of files and streams in pieces. */
import { createHash, type Hash } from "node:crypto";
import { open } from "node:fs/promises";
import type { Blob, Chunks } from "./ports.ts";

const chunkBytes = 256 * 1024;

export const digestHex = (digest: string) => digest.slice("sha256:".length);

export const newHash = () => createHash("sha256");

export const finishDigest = (hash: Hash) => `sha256:${hash.digest("hex")}`;

export function describeBlob(bytes: Uint8Array): Blob {
  return { digest: finishDigest(newHash().update(bytes)), size: bytes.length };
}

export interface FileRange {
  readonly path: string;
  readonly start: number;
  readonly size: number;
}

/** Reads the range, each chunk into a new buffer. Stops early at the end of the file. */
export async function* readRange({ path, start, size }: FileRange): AsyncGenerator<Buffer, void, undefined> {
  await using file = await open(path);
  for (let done = 0; done < size;) {
    const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, size - done));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, start + done);
    if (bytesRead === 0) return;
    done += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

export async function collectBytes(chunks: Chunks): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(chunks, (chunk) => Buffer.from(chunk)));
}

export async function hashChunks(chunks: Chunks): Promise<string> {
  const hash = newHash();
  for await (const chunk of chunks) hash.update(chunk);
  return finishDigest(hash);
}

export class TooManyBytesError extends Error {}

/** Passes the chunks on, and throws instead of the one that would exceed the limit. */
export async function* limitBytes(chunks: Chunks, bytesMax: number): Chunks {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new TooManyBytesError(`there are more than ${Math.floor(bytesMax)} bytes`);
    yield chunk;
  }
}

/** Yields the same bytes in new buffers of one size, apart from the last. */
export async function* regroupChunks(chunks: Chunks, size: number): Chunks {
  let buffer = Buffer.allocUnsafe(size);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let done = 0; done < chunk.length;) {
      const part = chunk.subarray(done, done + size - filled);
      buffer.set(part, filled);
      filled += part.length;
      done += part.length;
      if (filled < size) continue;
      yield buffer;
      buffer = Buffer.allocUnsafe(size);
      filled = 0;
    }
  }
  if (filled > 0) yield buffer.subarray(0, filled);
}

/** Writes a new file, and returns its content's digest and size. */
export async function writeAndHashFile(path: string, chunks: Chunks | Iterable<Uint8Array>): Promise<Blob> {
  const file = await open(path, "w", 0o600);
  const hash = newHash();
  let size = 0;
  try {
    for await (const chunk of chunks) {
      hash.update(chunk);
      size += chunk.length;
      await file.writeFile(chunk);
    }
  } finally {
    await file.close();
  }
  return { digest: finishDigest(hash), size };
}

/** Reads lines and fixed numbers of bytes from a stream. Each method throws if the stream ends midway. */
export class ByteReader implements AsyncDisposable {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async hasEnded(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const next = await this.#chunks.next();
      if (next.done === true) return true;
      this.#rest = next.value;
    }
    return false;
  }

  async *take(count: number): AsyncGenerator<Uint8Array, void, undefined> {
    for (let left = count; left > 0;) {
      await this.#requireMoreBytes();
      const chunk = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(chunk.length);
      left -= chunk.length;
      yield chunk;
    }
  }

  async skip(count: number): Promise<void> {
    for await (const _ of this.take(count));
  }

  /** Ends the stream, which closes its files. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#chunks.return?.();
  }

  async readLine(bytesMax: number): Promise<string> {
    const parts: Uint8Array[] = [];
    for (let bytes = 0; bytes <= bytesMax;) {
      await this.#requireMoreBytes();
      const end = this.#rest.indexOf(10);
      const part = end < 0 ? this.#rest : this.#rest.subarray(0, end + 1);
      this.#rest = this.#rest.subarray(part.length);
      parts.push(part);
      bytes += part.length;
      if (end >= 0) return Buffer.concat(parts).toString();
    }
    throw new RangeError(`a line is longer than ${bytesMax} bytes`);
  }

  async #requireMoreBytes(): Promise<void> {
    if (await this.hasEnded()) throw new Error("the connection has ended early");
  }
}
