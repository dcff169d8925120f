/**
 * The digest of one board's slice: SHA-256 of its `sliceInventory`. The inventory lists all Nodes before the pods, so
 * the hash state after the Nodes is cached. The cost of a pod change then does not grow with the fleet.
 */

import { createHash, type Hash } from "node:crypto";
import { memoize } from "#lib/memoize.ts";
import { inventoryLine, type Peers } from "./peers.ts";
import { nodePrefix, ownNodeKey, type Slice } from "./plan.ts";

const lineOf = memoize(inventoryLine);

export class SliceDigest {
  /** The cached hash state after all Nodes, with its inputs. `own` is the board's lines, ending with its Node. */
  #head: { readonly own: string; readonly peers: Peers; readonly hash: Hash } | undefined;

  digestOf({ own, peers }: Slice): string {
    const entries = Array.from(own).sort(([one], [other]) => (one < other ? -1 : 1));
    const linesOf = (holds: (key: string) => boolean) =>
      entries.reduce((lines, [key, object]) => (holds(key) ? lines + lineOf(object) : lines), "");
    const nodeKey = ownNodeKey(own);
    const before = linesOf((key) => key < nodePrefix);
    const node = linesOf((key) => key === nodeKey);
    if (this.#head?.peers !== peers || this.#head.own !== before + node) {
      const [first, last] = peers.inventoryAround(nodeKey);
      // Drops the leading line break. `before` is never empty, because it always lists the voters.
      const hash = createHash("sha256").update(before.slice(1)).update(first).update(node).update(last);
      this.#head = { own: before + node, peers, hash };
    }
    const after = linesOf((key) => key > nodePrefix && key !== nodeKey);
    return this.#head.hash.copy().update(after).digest("hex");
  }
}
