/** Encodes the messages of `down/slice`. */
import { type SliceMessage, sliceKey } from "#protocol/board-link.ts";
import type { Pieces } from "#protocol/slice-parts.ts";
import { ownNodeKey, type Slice } from "./plan.ts";

type Whole = Extract<SliceMessage, { readonly type: "whole" }>;
type WholeHead = Omit<Whole, "type" | "objects">;

export function encodeMessage(message: SliceMessage): Pieces {
  return [Buffer.from(JSON.stringify(message))];
}

const end = "]}";

/** Encodes a slice without the Nodes that the board has already, according to the digests in its `hello`. */
export function encodeWhole(head: WholeHead, slice: Slice, nodeArcs?: readonly string[]): Pieces {
  const { own, peers } = slice;
  const differing = nodeArcs && peers.compareArcs(nodeArcs);
  if (differing === undefined || differing.nodes.length === peers.objects.size) return encodeWithAllPeers(head, slice);
  const objects = [...own.values(), ...differing.nodes.filter((node) => !own.has(sliceKey(node)))];
  return encodeMessage({ type: "whole", ...head, sentArcs: [...differing.arcs], objects });
}

/** The peers' bytes are encoded once and shared, because a thousand boards may join at once. */
function encodeWithAllPeers(head: WholeHead, { own, peers }: Slice): Pieces {
  // The peers' JSON begins with a comma. That is valid because `own` always contains the voters.
  const message: Whole = { type: "whole", ...head, objects: Array.from(own.values()) };
  const text = JSON.stringify(message).slice(0, -end.length);
  return [Buffer.from(text), ...peers.jsonAround(ownNodeKey(own)), Buffer.from(end)];
}
