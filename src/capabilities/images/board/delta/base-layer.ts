/** The receiver's side of a layer difference: the old (base) layer, unpacked into a file. */
import { open } from "node:fs/promises";
import { constants, createZstdDecompress } from "node:zlib";
import { pipeThrough } from "../archive/compression.ts";
import { scanTar } from "../archive/scan-tar.ts";
import { ByteReader, collectBytes, digestHex, type FileRange, readRange } from "../bytes.ts";
import { decodeInstruction, instruction, instructionBytes, piecesHeadBytes, windowLog } from "./difference-format.ts";
import { choosePieceBits, filesMax, hashBytes, isIndexed, nameHash, piecesMax, splitIntoPieces } from "./pieces.ts";

const readBytesMax = 256 * 1024;

export class BaseLayer {
  readonly #path: string;
  readonly #starts: number[] = [];
  readonly #sizes: number[] = [];
  readonly #byName = new Map<number, number>();
  readonly #onRead: (bytes: number) => void;

  /** `onRead` lets the caller free the buffers that are read for pieces. */
  constructor(path: string, onRead: (bytes: number) => void = () => {}) {
    this.#onRead = onRead;
    this.#path = path;
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  /** `name` is the `nameHash` under which `pieceHashes` finds the file. */
  addFile(number: number, name: number, { start, size }: Omit<FileRange, "path">): void {
    this.#byName.set(name, number);
    this.#starts[number] = start;
    this.#sizes[number] = size;
  }

  /** Unpacks the layer and returns the hashes of its files, in order. */
  async indexChunks(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
    const hashes = Buffer.allocUnsafe(filesMax * hashBytes);
    for await (const entry of scanTar(chunks)) {
      const number = this.#starts.length;
      if (!isIndexed(entry) || number === filesMax) continue;
      hashes.write(digestHex(entry.digest), number * hashBytes, hashBytes, "hex");
      this.addFile(number, nameHash(entry.name), entry);
    }
    return hashes.subarray(0, this.#starts.length * hashBytes);
  }

  /** Returns the piece hashes of each named file; none for a file that does not exist. */
  async pieceHashes(names: readonly number[]): Promise<Buffer> {
    const recordBytes = hashBytes + 2;
    const answer = Buffer.allocUnsafe(names.length * piecesHeadBytes + piecesMax * recordBytes);
    let at = 0;
    let total = 0;
    for (const name of names) {
      const number = this.#byName.get(name);
      const head = answer.subarray(at, at + piecesHeadBytes).fill(0);
      at += piecesHeadBytes;
      if (number === undefined) continue;
      const file = this.#fileRange(number);
      const before = total;
      for await (const { hash, size } of splitIntoPieces(readRange(file), choosePieceBits(file.size))) {
        if (total === piecesMax) break;
        answer.writeUIntBE(hash, at, hashBytes);
        at = answer.writeUInt16BE(size, at + hashBytes);
        total += 1;
        this.#onRead(size);
      }
      head.writeUInt32BE(number, 0);
      head.writeUInt8(choosePieceBits(file.size), 4);
      head.writeUInt32BE(total - before, 5);
    }
    return answer.subarray(0, at);
  }

  /** Yields the new layer of `size` bytes. Throws if an instruction does not fit the base layer. */
  async *apply(difference: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array, void, undefined> {
    const params = { [constants.ZSTD_d_windowLogMax]: windowLog };
    await using reader = new ByteReader(pipeThrough(difference, createZstdDecompress({ params })));
    await using base = await open(this.#path);
    let written = 0;
    let last = -1;
    while (!(await reader.hasEnded())) {
      const { type, first, second, third } = decodeInstruction(await collectBytes(reader.take(instructionBytes)));
      if (type === instruction.file) last += first;
      const file = type === instruction.bytes ? undefined : this.#fileRange(type === instruction.file ? last : first);
      const [from, count] = type === instruction.part ? [second, third] : [0, file?.size ?? first];
      written += count;
      if (count <= 0 || written > size || from + count > (file?.size ?? count)) throw baseMismatchError();
      if (file === undefined) yield* reader.take(count);
      for (let done = 0; file !== undefined && done < count; done += readBytesMax) {
        const buffer = Buffer.allocUnsafe(Math.min(readBytesMax, count - done));
        await base.read(buffer, 0, buffer.length, file.start + from + done);
        yield buffer;
      }
    }
  }

  #fileRange(number: number): FileRange {
    const start = this.#starts[number];
    const size = this.#sizes[number];
    if (start === undefined || size === undefined) throw baseMismatchError();
    return { path: this.#path, start, size };
  }
}

const baseMismatchError = () => new Error("the delta does not match the base layer on the board");
