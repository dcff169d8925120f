/** The frames of a resumable connection: one byte for the type, a 32-bit number, and for `data` that many bytes. */
import { concatenate, toDataView } from "#lib/byte-arrays.ts";

export type ConnectionFrame =
  /** The first frame on each route: the sender has received `count` payload frames on earlier routes. */
  | { readonly type: "hello"; readonly count: number }
  /** The sender has written `count` payload frames to its socket. */
  | { readonly type: "confirm"; readonly count: number }
  /** The sender has given the connection up. */
  | { readonly type: "reset" }
  | PayloadFrame;

/** The frames that are counted, and repeated after a gap. `finish` ends one direction. */
export type PayloadFrame = { readonly type: "data"; readonly bytes: Uint8Array } | { readonly type: "finish" };

/** A frame type's code is its index in this list. */
const types = ["hello", "confirm", "reset", "data", "finish"] as const;
const headerBytes = 5;
/** With its header, a frame fits into one frame of a board's stream. */
export const dataBytesMax = 32 * 1024 - headerBytes;

export function encodeFrame(frame: ConnectionFrame): Uint8Array {
  const body = frame.type === "data" ? frame.bytes : new Uint8Array();
  const message = new Uint8Array(headerBytes + body.length);
  message[0] = types.indexOf(frame.type);
  toDataView(message).setUint32(1, "count" in frame ? frame.count : body.length);
  message.set(body, headerBytes);
  return message;
}

/** Yields the complete frames in `chunks`. An invalid frame is yielded as `reset`, and is the last one. */
export async function* readFrames(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ConnectionFrame> {
  let unread: Uint8Array = new Uint8Array();
  for await (const chunk of chunks) {
    unread = unread.length === 0 ? chunk : concatenate([unread, chunk]);
    for (let frame = decodeFrame(unread); frame !== undefined; frame = decodeFrame(unread)) {
      yield frame;
      if (frame.type === "reset") return;
      unread = unread.subarray(headerBytes + (frame.type === "data" ? frame.bytes.length : 0));
    }
  }
}

/** Decodes the frame at the start of `bytes`; undefined while it is incomplete. */
function decodeFrame(bytes: Uint8Array): ConnectionFrame | undefined {
  if (bytes.length < headerBytes) return undefined;
  const view = toDataView(bytes);
  const type = types[view.getUint8(0)] ?? "reset";
  const count = view.getUint32(1);
  if (type === "hello" || type === "confirm") return { type, count };
  if (type !== "data") return { type };
  if (count > dataBytesMax) return { type: "reset" };
  const end = headerBytes + count;
  return bytes.length < end ? undefined : { type, bytes: bytes.subarray(headerBytes, end) };
}
