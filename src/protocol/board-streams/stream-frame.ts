/**
 * The frames of a board's streams. A message is one frame: type, stream, number within its direction, body; numbers are
 * big-endian. A gap in the numbers shows a lost message and ends the stream, because nothing is repeated.
 */
import { z } from "zod";
import { toDataView } from "#lib/byte-arrays.ts";
import { jsonAs } from "#lib/parse-json.ts";
import {
  type StreamChannel,
  type StreamEnd,
  type StreamRequest,
  streamEndSchema,
  streamRequestSchema,
} from "../board-stream.ts";

export type StreamFrame =
  /** The first frame from the end that opens the stream. `node` is the target board. */
  | { readonly type: "open"; readonly node: string; readonly request: StreamRequest }
  /** The board's first frame, which accepts the stream. A refusal is an `end` frame instead. */
  | { readonly type: "opened" }
  | { readonly type: "data"; readonly channel: StreamChannel; readonly bytes: Uint8Array }
  /** Flow control: allows the other end to send `cost` more bytes on the channel, including frame overhead. */
  | { readonly type: "credit"; readonly channel: StreamChannel; readonly cost: number }
  /** Nothing more will come on the channel. */
  | { readonly type: "finish"; readonly channel: StreamChannel }
  | { readonly type: "resize"; readonly columns: number; readonly rows: number }
  /** The last frame that the board sends on a stream. */
  | { readonly type: "end"; readonly end: StreamEnd }
  /** The last frame from the end that opened the stream. */
  | { readonly type: "close" }
  /** A keep-alive. */
  | { readonly type: "alive" }
  /** Between voters: the board is not connected here. */
  | { readonly type: "absent" };

/** A frame type's code is its index in this list. */
const types = [
  "open",
  "opened",
  "data",
  "credit",
  "finish",
  "resize",
  "end",
  "close",
  "alive",
  "absent",
] as const satisfies readonly StreamFrame["type"][];
const fromBoard = 0x80;

const headerBytes = 9;
/** The maximum data in one frame: short enough to let other messages pass between two of them. */
export const dataBytesMax = 32 * 1024;
/** The size limit for a frame's JSON body. It is large because a command's arguments may be long. */
const textBytesMax = 256 * 1024;
/** The overhead of a frame beside its bytes, so that a window also bounds the number of tiny frames. */
const frameCost = 128;

/** Returns the flow-control credit that a data frame uses: its bytes plus a fixed overhead. */
export function creditCost(bytes: Uint8Array): number {
  return frameCost + bytes.length;
}

const openSchema = z.object({ node: z.string().max(253), request: streamRequestSchema });

export interface FrameHeader {
  readonly id: number;
  /** Whether the board sent it, or the end that opened the stream. Each end numbers its own frames. */
  readonly isFromBoard: boolean;
  readonly sequence: number;
  readonly type: StreamFrame["type"] | undefined;
}

export function encodeFrame(header: Omit<FrameHeader, "type">, frame: StreamFrame): Uint8Array {
  const body = encodeBody(frame);
  const message = new Uint8Array(headerBytes + body.length);
  const view = new DataView(message.buffer);
  view.setUint8(0, types.indexOf(frame.type) | (header.isFromBoard ? fromBoard : 0));
  view.setUint32(1, header.id);
  view.setUint32(5, header.sequence);
  message.set(body, headerBytes);
  return message;
}

/** Parses a frame's header. Returns undefined if the message is too short. */
export function readHeader(message: Uint8Array): FrameHeader | undefined {
  if (message.length < headerBytes) return undefined;
  const view = toDataView(message);
  const code = view.getUint8(0);
  return {
    id: view.getUint32(1),
    isFromBoard: (code & fromBoard) !== 0,
    sequence: view.getUint32(5),
    type: types[code & ~fromBoard],
  };
}

/** Copies a frame with another stream id, for forwarding on the next link. */
export function withStreamId(message: Uint8Array, id: number): Uint8Array {
  const copy = new Uint8Array(message);
  new DataView(copy.buffer).setUint32(1, id);
  return copy;
}

/** Decodes a frame, copying its data. Returns undefined if it is invalid. */
export function decodeFrame(message: Uint8Array): StreamFrame | undefined {
  const type = readHeader(message)?.type;
  const body = message.subarray(headerBytes);
  const view = toDataView(body);
  switch (type) {
    case "opened":
    case "close":
    case "alive":
    case "absent":
      return { type };
    case "open": {
      const open = parseJsonBody(openSchema, body);
      return open === undefined ? undefined : { type, ...open };
    }
    case "end": {
      const end = parseJsonBody(streamEndSchema, body);
      return end === undefined ? undefined : { type, end };
    }
    case "resize":
      return body.length === 4 ? { type, columns: view.getUint16(0), rows: view.getUint16(2) } : undefined;
    case "data": {
      const channel = channelOf(body[0]);
      if (channel === undefined || body.length > 1 + dataBytesMax) return undefined;
      return { type, channel, bytes: new Uint8Array(body.subarray(1)) };
    }
    case "finish": {
      const channel = channelOf(body[0]);
      return channel === undefined ? undefined : { type, channel };
    }
    case "credit": {
      const channel = channelOf(body[0]);
      return channel === undefined || body.length !== 5 ? undefined : { type, channel, cost: view.getUint32(1) };
    }
    case undefined:
      return undefined;
  }
}

function encodeBody(frame: StreamFrame): Uint8Array {
  switch (frame.type) {
    case "open":
      return new TextEncoder().encode(JSON.stringify({ node: frame.node, request: frame.request }));
    case "end":
      return new TextEncoder().encode(JSON.stringify(frame.end));
    case "data": {
      const body = new Uint8Array(1 + frame.bytes.length);
      body[0] = frame.channel;
      body.set(frame.bytes, 1);
      return body;
    }
    case "credit": {
      const body = new Uint8Array(5);
      body[0] = frame.channel;
      toDataView(body).setUint32(1, frame.cost);
      return body;
    }
    case "finish":
      return Uint8Array.of(frame.channel);
    case "resize": {
      const body = new Uint8Array(4);
      toDataView(body).setUint16(0, frame.columns);
      toDataView(body).setUint16(2, frame.rows);
      return body;
    }
    case "opened":
    case "close":
    case "alive":
    case "absent":
      return new Uint8Array(0);
  }
}

function parseJsonBody<Schema extends z.ZodType>(schema: Schema, body: Uint8Array): z.output<Schema> | undefined {
  if (body.length > textBytesMax) return undefined;
  return jsonAs(schema, body);
}

function channelOf(byte: number | undefined): StreamChannel | undefined {
  return byte === 0 || byte === 1 || byte === 2 ? byte : undefined;
}
