/** A sorted set of keys, in UTF-16 order, for fast prefix ranges. */

/** The maximum keys per block. An insert shifts the block's later keys: with 20,000, that takes 10% of a commit's time. */
const blockKeysMax = 256;

/** Invariants: no block is empty; keys ascend within each block, and from block to block. */
export class SortedKeys {
  readonly #blocks: string[][] = [];

  add(key: string): void {
    const { block, at } = this.#findFirst((other) => other >= key);
    const keys = this.#blocks[block];
    if (keys === undefined) this.#blocks.push([key]);
    else if (keys[at] !== key) {
      keys.splice(at, 0, key);
      if (keys.length > blockKeysMax) this.#blocks.splice(block + 1, 0, keys.splice(blockKeysMax / 2));
    }
  }

  remove(key: string): void {
    const { block, at } = this.#findFirst((other) => other >= key);
    const keys = this.#blocks[block];
    if (keys?.[at] !== key) return;
    keys.splice(at, 1);
    if (keys.length === 0) this.#blocks.splice(block, 1);
  }

  /** Keys that begin with `prefix` and come after `after`. Do not change the set during the iteration. */
  *withPrefix(prefix: string, after = ""): Generator<string> {
    let { block, at } = this.#findFirst((key) => key >= prefix && key > after);
    for (let keys = this.#blocks[block]; keys !== undefined; keys = this.#blocks[block]) {
      for (let key = keys[at]; key !== undefined; key = keys[at]) {
        if (!key.startsWith(prefix)) return;
        yield key;
        at += 1;
      }
      block += 1;
      at = 0;
    }
  }

  /** The number of keys that `withPrefix` gives, without visiting them. */
  count(prefix: string, after = ""): number {
    const start = this.#findFirst((key) => key >= prefix && key > after);
    const end = this.#findFirst((key) => key > prefix && key > after && !key.startsWith(prefix));
    const between = this.#blocks.slice(start.block, end.block).reduce((sum, { length }) => sum + length, 0);
    return between - start.at + end.at;
  }

  /** Finds the first key for which `holds` is true (it must stay true for later keys), or else the last block's end. */
  #findFirst(holds: (key: string) => boolean): { readonly block: number; readonly at: number } {
    const blocks = this.#blocks;
    const block = binarySearch(blocks.length - 1, (index) => holds(blocks[index]?.at(-1) ?? ""));
    const keys = blocks[block] ?? [];
    return { block, at: binarySearch(keys.length, (index) => holds(keys[index] ?? "")) };
  }
}

/** Binary search for the first index below `end` where `holds` is true (as for all later ones); else `end`, at least 0. */
export function binarySearch(end: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
