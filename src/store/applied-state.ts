/**
 * The state after the last applied entry: the index, and values from memory or the backend. Readers and writer share
 * it.
 */
import { crc32 } from "node:zlib";
import { lifetimes } from "#lib/lifetimes.ts";
import { damagedStateError, valueKey } from "./layout.ts";
import type { StateBackend } from "./state-backend.ts";
import { overlayValue, type Version } from "./version.ts";
import type { VersionIndex } from "./version-index.ts";

/** The value cache's size limit: about 2 to 4 MB, enough for a few hundred objects. */
const cacheSizeMax = lifetimes.voterCaches.valueCharactersMax;

export class AppliedState {
  readonly #backend: StateBackend;
  readonly #cache = new ValueCache(cacheSizeMax);
  #index: VersionIndex;
  #generation: number;

  constructor(backend: StateBackend, index: VersionIndex, generation: number) {
    this.#backend = backend;
    this.#index = index;
    this.#generation = generation;
  }

  get index(): VersionIndex {
    return this.#index;
  }

  get generation(): number {
    return this.#generation;
  }

  /** Switches to a restored snapshot. */
  replace(index: VersionIndex, generation: number): void {
    this.#index = index;
    this.#generation = generation;
    this.#cache.clear();
  }

  /** Moves the values of `versions` from the write buffer to the cache, once they are on disk. */
  releaseValues(versions: readonly Version[]): void {
    const released = new Map<Version, string>();
    for (const version of versions) {
      if (typeof version.overlay === "string") released.set(version, version.overlay);
      version.overlay = undefined;
    }
    this.#cache.add(released);
  }

  forget(version: Version): void {
    this.#cache.delete(version);
  }

  /** The value of a put, unless it must be read from the backend. */
  valueInMemory(version: Version): string | undefined {
    return overlayValue(version) ?? this.#cache.get(version);
  }

  /**
   * The values of puts, in order. Call this in the same turn of the event loop in which `versions` were taken from the
   * index. Then no value is missing: a value leaves the overlay only after it has reached the backend, it leaves the
   * backend only after its version has left the index, and `getMany` answers as of its call. `remember` puts the values
   * into the cache; long lists should not. Throws `TerminalError` if a stored value has changed.
   */
  async values(versions: readonly Version[], remember: boolean): Promise<string[]> {
    const found = versions.map((version) => this.valueInMemory(version));
    if (found.every((value) => value !== undefined)) return found;
    const missing = versions.filter((_, at) => found[at] === undefined);
    const generation = this.#generation;
    const read = await this.#backend.getMany(missing.map((version) => valueKey(generation, version)));
    const stored = new Map(missing.map((version, at) => [version, verifyChecksum(version, read[at])]));
    if (remember && generation === this.#generation) this.#cache.add(stored);
    return versions.map((version, at) => found[at] ?? stored.get(version) ?? "");
  }
}

function verifyChecksum(version: Version, value: string | undefined): string {
  if (value !== undefined && crc32(value) === version.checksum) return value;
  throw damagedStateError(`${version.key} at revision ${version.modRevision}`);
}

interface Cached {
  readonly value: string;
  /** Whether the value was read since it was last the oldest entry. */
  isUsed: boolean;
}

/**
 * Recently used values. Most watches read the values just written, and those that they replaced. A read only marks its
 * value: moving it to the end of the map would make each later read of it slower, until V8 rebuilds the map.
 */
class ValueCache {
  /** Oldest first. */
  readonly #values = new Map<Version, Cached>();
  readonly #sizeMax: number;
  #size = 0;

  /** `sizeMax` is in UTF-16 units, of one or two bytes each. */
  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get(version: Version): string | undefined {
    const cached = this.#values.get(version);
    if (cached !== undefined) cached.isUsed = true;
    return cached?.value;
  }

  /** Adds values to the cache, then evicts old, unused ones until it is within its size limit. */
  add(values: Iterable<readonly [Version, string]>): void {
    for (const [version, value] of values) this.#append(version, value);
    for (const [oldest, { value, isUsed }] of this.#values) {
      if (this.#size <= this.#sizeMax) break;
      if (isUsed) this.#append(oldest, value);
      else this.delete(oldest);
    }
  }

  delete(version: Version): void {
    this.#size -= this.#values.get(version)?.value.length ?? 0;
    this.#values.delete(version);
  }

  clear(): void {
    this.#values.clear();
    this.#size = 0;
  }

  #append(version: Version, value: string): void {
    this.delete(version);
    this.#values.set(version, { value, isUsed: false });
    this.#size += value.length;
  }
}
