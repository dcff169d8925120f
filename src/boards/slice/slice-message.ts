/** Encodes the messages of `down/slice`. */
import type { SliceMessage } from "../../protocol/board-link.ts";
import type { Pieces } from "../../protocol/slice-parts.ts";
import { ownNodeKey, type Slice } from "./plan.ts";

type Whole = Extract<SliceMessage, { readonly type: "whole" }>;

export function encodeMessage(message: Exclude<SliceMessage, Whole>): Pieces {
  return [Buffer.from(JSON.stringify(message))];
}

const end = "]}";

/** Encodes a whole slice. The peers' bytes are encoded once and shared, because a thousand boards may reconnect at once. */
export function encodeWhole(head: Omit<Whole, "type" | "objects">, { own, peers }: Slice): Pieces {
  // The peers' JSON begins with a comma. That is valid because `own` always contains the voters.
  const message: Whole = { type: "whole", ...head, objects: Array.from(own.values()) };
  const text = JSON.stringify(message).slice(0, -end.length);
  return [Buffer.from(text), ...peers.jsonAround(ownNodeKey(own)), Buffer.from(end)];
}
