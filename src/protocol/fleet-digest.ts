/**
 * Digests over the fleet part (`fleet-part.ts`), kept up to date entry by entry: a change costs the same among ten
 * entries and among ten thousand. Voters and boards that hold the same entries have the same digests.
 *
 * A key has a place on a ring of 32 bits, the ring has 64 arcs of one length, and each arc has a digest of its own. So
 * two sides that differ find out where.
 */
import { fnv1a } from "../lib/fnv.ts";

export const ringLength = 2 ** 32;
export const arcCount = 64;
const arcLength = ringLength / arcCount;

/** The position of an entry on the ring. `key` is its `sliceKey`. */
export function ringPositionOf(key: string): number {
  return mixHashBits(fnv1a(key));
}

export function arcOf(place: number): number {
  return Math.floor(place / arcLength);
}

/** The first position of the arc. */
export function arcStart(arc: number): number {
  return arc * arcLength;
}

export class FleetDigest {
  /** Two 32-bit halves per arc: the XOR of its entries' hashes, which does not depend on their order. */
  readonly #halves = new Uint32Array(2 * arcCount);

  /** Adds an entry to the digest, or removes it if it is already included. */
  toggle(key: string, version: string): void {
    const at = 2 * arcOf(ringPositionOf(key));
    const text = `${key} ${version}`;
    this.#halves[at] = (this.#halves[at] ?? 0) ^ mixHashBits(fnv1a(text));
    this.#halves[at + 1] = (this.#halves[at + 1] ?? 0) ^ mixHashBits(fnv1a(`${text.length} ${text}`));
  }

  /** The digest of all entries. */
  get whole(): string {
    let first = 0;
    let second = 0;
    for (let at = 0; at < this.#halves.length; at += 2) {
      first ^= this.#halves[at] ?? 0;
      second ^= this.#halves[at + 1] ?? 0;
    }
    return toHex32(first) + toHex32(second);
  }

  get arcs(): readonly string[] {
    return Array.from({ length: arcCount }, (_, arc) => {
      return toHex32(this.#halves[2 * arc] ?? 0) + toHex32(this.#halves[2 * arc + 1] ?? 0);
    });
  }
}

/** MurmurHash3's finalizer. FNV-1a alone gives similar texts similar hashes, which XOR would cancel out. */
function mixHashBits(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

function toHex32(half: number): string {
  return (half >>> 0).toString(16).padStart(8, "0");
}
