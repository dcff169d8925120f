/**
 * Encodes messages for the link and for journals. A frame is a length and a batch of messages, compressed by zstd with
 * a checksum. A message is two lengths, its JSON and its payload. Lengths have four bytes, big-endian.
 */
import { promisify } from "node:util";
import { constants, zstdCompress, zstdDecompress } from "node:zlib";
import { badPeerError } from "./copy-error.ts";
import { type Message, message, type Received } from "./messages.ts";

const batchBytes = 256 * 1024;
const frameBytesMax = 8 * 2 ** 20;
const packing = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 } };
const unpacking = { maxOutputLength: frameBytesMax, params: { [constants.ZSTD_d_windowLogMax]: 23 } };
/** The size of the compressor's output chunks. Each chunk takes a turn of the event loop. */
const chunkSize = 128 * 1024;

/** A heartbeat: a frame without messages. */
export const emptyFrame = Buffer.alloc(4);

export class MessageWriter {
  readonly #write: (frame: Buffer) => Promise<void>;
  #batch: Buffer[] = [];
  #bytes = 0;

  constructor(write: (frame: Buffer) => Promise<void>) {
    this.#write = write;
  }

  /** Adds a message to the batch. `payload` is copied, so the caller may reuse it. */
  async put(sent: Message, payload: Uint8Array = new Uint8Array()): Promise<void> {
    const json = Buffer.from(JSON.stringify(sent));
    const bytes = Buffer.concat([encodeLength(json), encodeLength(payload), json, payload]);
    this.#batch.push(bytes);
    this.#bytes += bytes.length;
    if (this.#bytes >= batchBytes) await this.flush();
  }

  async flush(): Promise<void> {
    if (this.#bytes === 0) return;
    const batch = Buffer.concat(this.#batch);
    this.#batch = [];
    this.#bytes = 0;
    const packed = await promisify(zstdCompress)(batch, { ...packing, chunkSize });
    await this.#write(Buffer.concat([encodeLength(packed), packed]));
  }
}

function encodeLength({ length }: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(length);
  return bytes;
}

/** Reads exact numbers of bytes from chunks of any size. */
export class ByteReader {
  readonly #next: () => Promise<IteratorResult<Uint8Array>>;
  #rest: Uint8Array = new Uint8Array();

  constructor(next: () => Promise<IteratorResult<Uint8Array>>) {
    this.#next = next;
  }

  /** Returns exactly `length` bytes, or undefined if the input ends first. */
  async read(length: number): Promise<Buffer | undefined> {
    const bytes = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length;) {
      if (this.#rest.length === 0) {
        const chunk = await this.#next();
        if (chunk.done) return undefined;
        this.#rest = chunk.value;
      }
      const taken = this.#rest.subarray(0, length - filled);
      bytes.set(taken, filled);
      filled += taken.length;
      this.#rest = this.#rest.subarray(taken.length);
    }
    return bytes;
  }
}

/** Yields messages up to the last complete frame. Throws `CopyError` for an invalid message. */
export async function* readMessages(reader: ByteReader): AsyncGenerator<Received, void, undefined> {
  for (;;) {
    const length = (await reader.read(4))?.readUInt32BE();
    if (length === undefined) return;
    if (length === 0) continue;
    if (length > frameBytesMax) throw badPeerError(`a frame of ${length} bytes`);
    const packed = await reader.read(length);
    if (packed === undefined) return;
    yield* decodeBatch(
      await promisify(zstdDecompress)(packed, { ...unpacking, chunkSize }).catch((cause: unknown) => {
        throw badPeerError("a damaged frame", cause);
      }),
    );
  }
}

function* decodeBatch(batch: Buffer): Generator<Received, void, undefined> {
  for (let at = 0; at < batch.length;) {
    if (at + 8 > batch.length) throw badPeerError("an incomplete message");
    const payloadAt = at + 8 + batch.readUInt32BE(at);
    const end = payloadAt + batch.readUInt32BE(at + 4);
    if (end > batch.length) throw badPeerError("an incomplete message");
    yield Object.assign(parseMessage(batch.toString("utf8", at + 8, payloadAt)), {
      payload: batch.subarray(payloadAt, end),
    });
    at = end;
  }
}

function parseMessage(text: string): Message {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    throw badPeerError("a message that is not JSON", cause);
  }
  const { data, error } = message.safeParse(json);
  if (error === undefined) return data;
  const [issue] = error.issues;
  throw badPeerError(`an invalid message (${issue?.path.join(".")}: ${issue?.message})`);
}
