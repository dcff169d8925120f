/**
 * Digests of the Services and endpoints that every board gets, updated entry by entry at constant cost. Equal entries
 * give equal digests on voters and boards. Each key is hashed to a position on a 32-bit ring, which is split into 64
 * equal ranges (arcs). Each arc has its own digest, so two sides can find where they differ.
 */
import { fnv1a } from "#lib/fnv.ts";
import { type SliceObject, sliceKey } from "./board-link.ts";

export const ringLength = 2 ** 32;
export const arcCount = 64;
const arcLength = ringLength / arcCount;

/** Hashes an object's key to its position on the 32-bit hash ring. */
export function ringPositionOf(key: string): number {
  return mixHashBits(fnv1a(key));
}

export function arcOf(place: number): number {
  return Math.floor(place / arcLength);
}

/** Returns the first position of an arc, one of the 64 ranges of the hash ring. */
export function arcStart(arc: number): number {
  return arc * arcLength;
}

export class FleetDigest {
  /** Two 32-bit halves per arc: the XOR of its entries' hashes, which does not depend on their order. */
  readonly #halves = new Uint32Array(2 * arcCount);

  /** The digest of all entries of these digests, which have none in common. */
  static join(digests: readonly FleetDigest[]): FleetDigest {
    const joined = new FleetDigest();
    for (const digest of digests) {
      for (const [at, half] of digest.#halves.entries()) joined.#halves[at] = (joined.#halves[at] ?? 0) ^ half;
    }
    return joined;
  }

  /** Adds an entry to the digest, or removes it if it is already included. */
  toggleEntry(key: string, version: string): void {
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

/** The digests of the arcs at half their length, for a slice's Nodes: the slice's own digest checks the result. */
export function shortArcsOf(objects: Iterable<SliceObject>): readonly string[] {
  const digest = new FleetDigest();
  for (const object of objects) digest.toggleEntry(sliceKey(object), object.metadata.resourceVersion);
  return digest.arcs.map((arc) => arc.slice(0, 8));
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
