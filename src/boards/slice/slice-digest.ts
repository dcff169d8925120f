/**
 * The digest of one board's slice: SHA-256 of its `sliceInventory`. The Nodes of all boards precede the pods there, so the
 * hash is kept as it stands behind the Nodes, and a change of pods costs the same in a fleet of any size.
 */
import { createHash, type Hash } from "node:crypto";
import { lineOf, type Peers } from "./peers.ts";
import { nodePrefix, ownNodeKey, type Slice } from "./plan.ts";

export class SliceDigest {
  /** `own`: the board's own lines up to and including its Node. */
  #head: { readonly own: string; readonly peers: Peers; readonly hash: Hash } | undefined;

  of({ own, peers }: Slice): string {
    const entries = Array.from(own).sort(([one], [other]) => (one < other ? -1 : 1));
    const linesOf = (holds: (key: string) => boolean) =>
      entries.reduce((lines, [key, object]) => (holds(key) ? lines + lineOf(object) : lines), "");
    const nodeKey = ownNodeKey(own);
    const before = linesOf((key) => key < nodePrefix);
    const node = linesOf((key) => key === nodeKey);
    if (this.#head?.peers !== peers || this.#head.own !== before + node) {
      const [first, last] = peers.inventoryAround(nodeKey);
      // `before` has the voters at least. The inventory begins without a line break.
      const hash = createHash("sha256").update(before.slice(1)).update(first).update(node).update(last);
      this.#head = { own: before + node, peers, hash };
    }
    const after = linesOf((key) => key > nodePrefix && key !== nodeKey);
    return this.#head.hash.copy().update(after).digest("hex");
  }
}
