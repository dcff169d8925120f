/** Encodes the Protocol Buffers field types that an OpenAPI document needs. */
import { concatenate } from "../../lib/byte-arrays.ts";

/** One encoded field or a run of them. */
export type Encoded = Uint8Array<ArrayBuffer>;

const lengthDelimited = 2;
const fixed64 = 1;
const varint = 0;

const text = new TextEncoder();

/** A length-delimited field: a message that is already encoded, or bytes. */
export function bytesField(field: number, bytes: Encoded): Encoded {
  return concatenate([encodeTag(field, lengthDelimited), encodeVarint(bytes.length), bytes]);
}

export function stringField(field: number, value: string): Encoded {
  return bytesField(field, text.encode(value));
}

export function boolField(field: number, value: boolean): Encoded {
  return concatenate([encodeTag(field, varint), encodeVarint(value ? 1 : 0)]);
}

/** Encodes a nonnegative safe integer. That is enough, because OpenAPI has only lengths and counts. */
export function integerField(field: number, value: number): Encoded {
  return concatenate([encodeTag(field, varint), encodeVarint(value)]);
}

export function doubleField(field: number, value: number): Encoded {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, value, true);
  return concatenate([encodeTag(field, fixed64), bytes]);
}

function encodeTag(field: number, wireType: number): Encoded {
  return encodeVarint(field * 8 + wireType);
}

function encodeVarint(value: number): Encoded {
  const bytes: number[] = [];
  let rest = value;
  while (rest >= 0x80) {
    bytes.push((rest % 0x80) + 0x80);
    rest = Math.floor(rest / 0x80);
  }
  bytes.push(rest);
  return Uint8Array.from(bytes);
}
