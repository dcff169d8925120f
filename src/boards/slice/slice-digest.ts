/**
 * The digest of one board's slice: SHA-256 of its `sliceInventory`. The inventory lists all Nodes before the pods, so
 * the hash state after the Nodes is cached. The cost of a pod change then does not grow with the fleet.
 */

import { createHash, type Hash } from "node:crypto";
import { memoize } from "#lib/memoize.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { inventoryLine, type Peers } from "./peers.ts";
import { nodePrefix, ownNodeKey, type Slice } from "./plan.ts";

const lineOf = memoize(inventoryLine);
const nodeLineStart = `\n${nodePrefix}`;

export class SliceDigest {
  /** The cached hash state after all Nodes, with its inputs. `own` is the board's lines, ending with its Node. */
  #head: { readonly own: string; readonly peers: Peers; readonly hash: Hash } | undefined;

  /** The sorted lines of the board's own objects, in the last slice. */
  #lines: string[] = [];
  #nodeKey = nodePrefix;

  digestOf({ own, peers }: Slice): string {
    this.#lines = [];
    this.#nodeKey = ownNodeKey(own);
    return this.digestWith(own.values(), peers);
  }

  /** The digest of the last slice with these further objects. */
  digestWith(added: Iterable<SliceObject>, peers: Peers): string {
    const lines = this.#lines;
    for (const object of added) lines.push(lineOf(object));
    lines.sort();
    const nodeKey = this.#nodeKey;
    const start = lines.findLastIndex((line) => line < nodeLineStart) + 1;
    const node = nodeKey === nodePrefix ? "" : (lines[start] ?? "");
    const before = lines.slice(0, start).join("");
    if (this.#head?.peers !== peers || this.#head.own !== before + node) {
      const [first, last] = peers.inventoryAround(nodeKey);
      // Drops the leading line break. `before` is never empty, because it always lists the voters.
      const hash = createHash("sha256").update(before.slice(1)).update(first).update(node).update(last);
      this.#head = { own: before + node, peers, hash };
    }
    const after = lines.slice(node === "" ? start : start + 1).join("");
    return this.#head.hash.copy().update(after).digest("hex");
  }
}
