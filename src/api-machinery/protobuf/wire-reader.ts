/** Reads the wire format of Protocol Buffers from untrusted clients: never beyond the message, and without copying. */

/** The body is not a valid encoding of its message type. */
export class MalformedProtobufError extends Error {
  override readonly name = "MalformedProtobufError";
}

/** An encoded field, before the schema gives it a type. */
export type WireField =
  /** A signed integer. It loses precision above 2^53, but no schema accepts such values. */
  | { readonly number: number; readonly type: "varint"; readonly value: number }
  /** A fixed-size number of 4 or 8 bytes, little-endian. */
  | { readonly number: number; readonly type: "fixed"; readonly bytes: Uint8Array }
  /** A length-delimited field: a string, bytes or a nested message. */
  | { readonly number: number; readonly type: "bytes"; readonly bytes: Uint8Array };

const varintBytesMax = 10;
/** The number of varint bytes that can be decoded without a bigint. */
const plainBytesMax = 4;

class Cursor {
  readonly #message: Uint8Array;
  #at = 0;

  constructor(message: Uint8Array) {
    this.#message = message;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#message.length;
  }

  #readByte(): number {
    const byte = this.#message[this.#at];
    if (byte === undefined) throw new MalformedProtobufError("the message ends within a number");
    this.#at += 1;
    return byte;
  }

  readVarint(): number {
    let value = 0;
    for (let place = 0; place < plainBytesMax; place += 1) {
      const byte = this.#readByte();
      value |= (byte & 0x7f) << (7 * place);
      if (byte < 0x80) return value;
    }
    return this.#readLongVarint(BigInt(value));
  }

  #readLongVarint(low: bigint): number {
    let value = low;
    for (let place = plainBytesMax; place < varintBytesMax; place += 1) {
      const byte = this.#readByte();
      value |= BigInt(byte & 0x7f) << BigInt(7 * place);
      if (byte < 0x80) return Number(BigInt.asIntN(64, value));
    }
    throw new MalformedProtobufError("a number has more than 64 bits");
  }

  readBytes(length: number): Uint8Array {
    const end = this.#at + length;
    if (length < 0 || end > this.#message.length) throw new MalformedProtobufError("the message ends within a field");
    const bytes = this.#message.subarray(this.#at, end);
    this.#at = end;
    return bytes;
  }
}

/** The fields of a message in their order. Throws `MalformedProtobufError`. */
export function* wireFields(message: Uint8Array): Generator<WireField, void, undefined> {
  const cursor = new Cursor(message);
  while (!cursor.isAtEnd) {
    const tag = cursor.readVarint();
    const number = Math.floor(tag / 8);
    switch (tag % 8) {
      case 0:
        yield { number, type: "varint", value: cursor.readVarint() };
        break;
      case 1:
        yield { number, type: "fixed", bytes: cursor.readBytes(8) };
        break;
      case 2:
        yield { number, type: "bytes", bytes: cursor.readBytes(cursor.readVarint()) };
        break;
      case 5:
        yield { number, type: "fixed", bytes: cursor.readBytes(4) };
        break;
      default:
        throw new MalformedProtobufError(`field ${number} has an unknown wire type`);
    }
  }
}

/** Returns the content of a string, bytes or message field. Throws `MalformedProtobufError` for a number. */
export function bytesOf(field: WireField): Uint8Array {
  if (field.type === "bytes") return field.bytes;
  throw new MalformedProtobufError(`field ${field.number} must not be a number`);
}

/** A byte order mark belongs to its text, such as a file in a ConfigMap. */
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Decodes UTF-8. Throws `MalformedProtobufError` for invalid bytes. */
export function utf8Text(bytes: Uint8Array): string {
  if (bytes.length === 0) return "";
  try {
    return utf8.decode(bytes);
  } catch {
    throw new MalformedProtobufError("a text is not UTF-8");
  }
}
