/**
 * The text from which a slice's digest is computed. It is updated line by line, because a change must be cheap even if
 * the slice contains a thousand Nodes.
 */
import { createHash } from "node:crypto";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";

export class SliceInventory {
  /** One line per object, with its key and resource version. Sorted, as in `sliceInventory`. */
  readonly #lines: string[];

  constructor(objects: Iterable<SliceObject>) {
    this.#lines = Array.from(objects, inventoryLine).sort();
  }

  /** Replaces `before`, the object with the same key. `after` is undefined if the object was removed. */
  replace(before: SliceObject | undefined, after: SliceObject | undefined): void {
    if (before !== undefined) this.#lines.splice(this.#findLineIndex(inventoryLine(before)), 1);
    if (after === undefined) return;
    const line = inventoryLine(after);
    this.#lines.splice(this.#findLineIndex(line), 0, line);
  }

  get digest(): string {
    return createHash("sha256").update(this.#lines.join("\n")).digest("hex");
  }

  /** The index of the first line that does not sort before `line`. */
  #findLineIndex(line: string): number {
    let low = 0;
    let high = this.#lines.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#lines[middle] ?? "") < line) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function inventoryLine(object: SliceObject): string {
  return `${sliceKey(object)} ${object.metadata.resourceVersion}`;
}
