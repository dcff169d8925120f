/** Encodes SPDY/3.1 frames. Use one writer per session, because header compression keeps state. */
import { assert } from "#lib/assert.ts";
import { HeaderPacker } from "./header-block.ts";
import {
  controlType,
  dataBytesMax,
  finalFlag,
  frameHeaderBytes,
  type SpdyFrame,
  spdyVersion,
  unidirectionalFlag,
} from "./spdy-frame.ts";

const priorityShift = 5;

export class SpdyFrameWriter {
  readonly #packer = new HeaderPacker();

  /** Encodes a frame as parts to send in order. The data is not copied. */
  write(frame: SpdyFrame): readonly Uint8Array[] {
    switch (frame.type) {
      case "data": {
        assert(frame.bytes.length <= dataBytesMax, "a data frame holds at most 16 MiB");
        const head = encodeWords(frame.streamId, packFlags(frame.isFinal ? finalFlag : 0, frame.bytes.length));
        return frame.bytes.length === 0 ? [head] : [head, frame.bytes];
      }
      case "synStream": {
        const flags = (frame.isFinal ? finalFlag : 0) | (frame.isUnidirectional ? unidirectionalFlag : 0);
        const place = new Uint8Array([frame.priority << priorityShift, 0]);
        const fields = [encodeWords(frame.streamId, frame.associatedId), place];
        return encodeControlFrame("synStream", flags, [...fields, this.#packer.pack(frame.headers)]);
      }
      case "synReply":
      case "headers": {
        const body = [encodeWords(frame.streamId), this.#packer.pack(frame.headers)];
        return encodeControlFrame(frame.type, frame.isFinal ? finalFlag : 0, body);
      }
      case "rstStream":
        return encodeControlFrame(frame.type, 0, [encodeWords(frame.streamId, frame.status)]);
      case "settings": {
        const entries = frame.entries.flatMap(({ id, flags, value }) => [packFlags(flags, id), value]);
        return encodeControlFrame(frame.type, 0, [encodeWords(frame.entries.length, ...entries)]);
      }
      case "ping":
        return encodeControlFrame(frame.type, 0, [encodeWords(frame.id)]);
      case "goAway":
        return encodeControlFrame(frame.type, 0, [encodeWords(frame.lastStreamId, frame.status)]);
      case "windowUpdate":
        return encodeControlFrame(frame.type, 0, [encodeWords(frame.streamId, frame.delta)]);
    }
  }
}

function encodeControlFrame(
  type: keyof typeof controlType,
  flags: number,
  body: readonly Uint8Array[],
): readonly Uint8Array[] {
  const length = body.reduce((sum, part) => sum + part.length, 0);
  const head = new Uint8Array(frameHeaderBytes);
  const view = new DataView(head.buffer);
  view.setUint16(0, 0x8000 | spdyVersion);
  view.setUint16(2, controlType[type]);
  view.setUint32(4, packFlags(flags, length));
  return [head, ...body];
}

/** Packs 8 bits of flags and a 24-bit value into one word. */
function packFlags(flags: number, value: number): number {
  return flags * 0x100_0000 + value;
}

function encodeWords(...values: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(values.length * 4);
  const view = new DataView(bytes.buffer);
  for (const [index, value] of values.entries()) view.setUint32(index * 4, value);
  return bytes;
}
