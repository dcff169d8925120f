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
export function placeOf(key: string): number {
  return mix(fnv1a(key));
}

export function arcOf(place: number): number {
  return Math.floor(place / arcLength);
}

/** The first position of the arc. */
export function arcStart(arc: number): number {
  return arc * arcLength;
}

export class FleetDigest {
  /** Two halves for each arc: the entries' hashes, combined by exclusive or, which knows no order. */
  readonly #halves = new Uint32Array(2 * arcCount);

  /** Adds the entry where it is not counted, and takes it out where it is. */
  toggle(key: string, version: string): void {
    const at = 2 * arcOf(placeOf(key));
    const text = `${key} ${version}`;
    this.#halves[at] = (this.#halves[at] ?? 0) ^ mix(fnv1a(text));
    this.#halves[at + 1] = (this.#halves[at + 1] ?? 0) ^ mix(fnv1a(`${text.length} ${text}`));
  }

  /** Over everything. */
  get whole(): string {
    let first = 0;
    let second = 0;
    for (let at = 0; at < this.#halves.length; at += 2) {
      first ^= this.#halves[at] ?? 0;
      second ^= this.#halves[at + 1] ?? 0;
    }
    return hex(first) + hex(second);
  }

  get arcs(): readonly string[] {
    return Array.from({ length: arcCount }, (_, arc) => {
      return hex(this.#halves[2 * arc] ?? 0) + hex(this.#halves[2 * arc + 1] ?? 0);
    });
  }
}

/** MurmurHash3's last step: FNV-1a alone leaves hashes of like texts alike, which exclusive or would cancel out. */
function mix(hash: number): number {
  let mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

function hex(half: number): string {
  return (half >>> 0).toString(16).padStart(8, "0");
}
