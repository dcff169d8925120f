/**
 * The Nodes of all boards as other boards see them. Every slice contains all of them, so they are stored once for all
 * slices: with a thousand boards there would be a million entries. Pure.
 */
import type { Node } from "#api/kinds/node.ts";
import { memoize } from "#lib/memoize.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { arcOf, ringPositionOf, shortArcsOf } from "#protocol/fleet-digest.ts";
import { peerNode } from "./reductions.ts";

export interface SliceChange {
  readonly upserts: readonly SliceObject[];
  /** The keys of the removed objects. */
  readonly removes: readonly string[];
}

type Around = readonly [before: Uint8Array, after: Uint8Array];

/** The texts of all Nodes, concatenated into one buffer. */
interface Joined {
  readonly bytes: Uint8Array;
  /** The start offset of each text, followed by the total length. */
  readonly starts: readonly number[];
}

export class Peers {
  /** The reduced Nodes, sorted by key. */
  readonly objects: ReadonlyMap<string, SliceObject>;
  readonly #keys: readonly string[];
  #inventory: Joined | undefined;
  #json: Joined | undefined;
  #arcs: readonly string[] | undefined;
  /** The last computed difference. Boards at the same state get the same one. */
  #latest: { readonly next: Peers; readonly change: SliceChange } | undefined;

  constructor(nodes: Iterable<Node>) {
    const entries = Array.from(nodes, (node) => entryOf(peerNode(node))).sort(([a], [b]) => (a < b ? -1 : 1));
    this.objects = new Map(entries);
    this.#keys = entries.map(([key]) => key);
  }

  /** Returns the digest input lines of the Nodes before and after `key`. Each line starts with a line break. */
  inventoryAround(key: string): Around {
    this.#inventory ??= joinTexts(Array.from(this.objects.values(), peerLine));
    return this.#splitAround(this.#inventory, key);
  }

  /** Returns the JSON of the Nodes before and after `key`. Each object starts with a comma. */
  jsonAround(key: string): Around {
    this.#json ??= joinTexts(Array.from(this.objects.values(), peerJson));
    return this.#splitAround(this.#json, key);
  }

  /** The arcs in which a board's Nodes differ from these, and the Nodes of those arcs. */
  compareArcs(held: readonly string[]): { readonly arcs: readonly number[]; readonly nodes: readonly SliceObject[] } {
    this.#arcs ??= shortArcsOf(this.objects.values());
    const arcs = new Set(this.#arcs.flatMap((digest, arc) => (digest === held[arc] ? [] : [arc])));
    return { arcs: [...arcs], nodes: Array.from(this.objects.values()).filter((peer) => arcs.has(arcOfPeer(peer))) };
  }

  /** Splits the joined bytes into those before and after the entry of `key`, which need not exist. */
  #splitAround({ bytes, starts }: Joined, key: string): Around {
    const found = this.#keys.findIndex((other) => other >= key);
    const at = found < 0 ? this.#keys.length : found;
    return [bytes.subarray(0, starts[at]), bytes.subarray(starts[this.objects.has(key) ? at + 1 : at])];
  }

  /** The changes from these peers to `next`. */
  diffTo(next: Peers): SliceChange {
    if (this.#latest?.next === next) return this.#latest.change;
    const upserts = Array.from(next.objects).flatMap(([key, object]) =>
      this.objects.get(key)?.metadata.resourceVersion === object.metadata.resourceVersion ? [] : [object],
    );
    const removes = Array.from(this.objects.keys()).filter((key) => !next.objects.has(key));
    const change = { upserts, removes };
    this.#latest = { next, change };
    return change;
  }
}

export function inventoryLine(object: SliceObject): string {
  return `\n${sliceKey(object)} ${object.metadata.resourceVersion}`;
}

const entryOf = memoize((peer: SliceObject) => [sliceKey(peer), peer] as const);
const arcOfPeer = memoize((peer: SliceObject) => arcOf(ringPositionOf(sliceKey(peer))));
const peerLine = memoize(inventoryLine);
const peerJson = memoize((peer: SliceObject) => `,${JSON.stringify(peer)}`);

function joinTexts(texts: readonly string[]): Joined {
  const encoder = new TextEncoder();
  const whole = texts.join("");
  const starts = [0];
  const bytes = encoder.encode(whole);
  const isAscii = bytes.length === whole.length;
  for (const text of texts) starts.push((starts.at(-1) ?? 0) + (isAscii ? text : encoder.encode(text)).length);
  return { bytes, starts };
}
