/**
 * Objects as clients read them, in bytes that all readers share. Encoding the objects is most of what a list costs, and
 * many clients list the same objects at once, such as after a change of the leader.
 */
import type { Clock } from "#lib/clock.ts";
import type { Revision, StoreKey } from "#store/types.ts";
import { objectText } from "./object-codec.ts";

/** The cache's size limit, enough for over a thousand pods. */
const keptBytesMax = 4 * 1024 * 1024;
/** Objects leave the cache after this time without a read, so an idle voter caches none. */
const keptMs = 10_000;

interface Encoded {
  readonly revision: Revision;
  readonly json: Buffer;
  isInUse: boolean;
}

export class SharedJson {
  readonly #clock: Clock;
  readonly #kept = new Map<StoreKey, Encoded>();
  #keptBytes = 0;
  #isSweepDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the object's JSON with a final newline. The buffer is shared, so do not change it. */
  jsonAt(key: StoreKey, revision: Revision, value: string): Buffer {
    const kept = this.cachedJson(key, revision);
    if (kept !== undefined) return kept;
    const known = this.#kept.get(key);
    const json = jsonLine(objectText(value, revision));
    // An older version, read by a paginated list, must not replace the current one.
    if (known === undefined || known.revision < revision) this.#cache(key, { revision, json, isInUse: true }, known);
    return json;
  }

  /** Returns the cached JSON of this revision of the object; undefined if it is not cached. */
  cachedJson(key: StoreKey, revision: Revision): Buffer | undefined {
    const known = this.#kept.get(key);
    if (known?.revision !== revision) return undefined;
    known.isInUse = true;
    return known.json;
  }

  /** Caches an entry unless the cache is full. Evicting would let a long list push out the entries it needs next. */
  #cache(key: StoreKey, encoded: Encoded, replaced: Encoded | undefined): void {
    const bytes = this.#keptBytes + encoded.json.length - (replaced?.json.length ?? 0);
    if (bytes > keptBytesMax) return;
    this.#keptBytes = bytes;
    this.#kept.set(key, encoded);
    if (this.#isSweepDue) return;
    this.#isSweepDue = true;
    this.#clock.after(keptMs, () => this.#evictUnused());
  }

  #evictUnused(): void {
    for (const [key, encoded] of this.#kept) {
      if (!encoded.isInUse) {
        this.#kept.delete(key);
        this.#keptBytes -= encoded.json.length;
      }
      encoded.isInUse = false;
    }
    this.#isSweepDue = this.#kept.size > 0;
    if (this.#isSweepDue) this.#clock.after(keptMs, () => this.#evictUnused());
  }
}

/** Encodes `text` and a newline in a buffer of its own, because a pooled buffer keeps its whole pool in memory. */
export function jsonLine(text: string): Buffer {
  const json = Buffer.allocUnsafeSlow(Buffer.byteLength(text) + 1);
  json.write(text);
  json[json.length - 1] = 0x0a;
  return json;
}
