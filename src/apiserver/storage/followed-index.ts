/**
 * An index over the objects of a collection, kept in memory by a watch of this voter's store; it needs no leader. It is
 * built at the first use, and followed until the store closes.
 */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Revision, StoreKey } from "#store/types.ts";
import type { ObjectStore } from "./object-store.ts";

export interface Index {
  /** The store revision up to which the index includes all writes. */
  revision: Revision;
  put(key: StoreKey, object: ApiObject): void;
  delete(key: StoreKey): void;
}

export interface FollowedIndexOptions<Kept extends Index> {
  readonly objects: Pick<ObjectStore, "reader" | "shared">;
  /** The key prefix of the collection. */
  readonly prefix: StoreKey;
  readonly empty: () => Kept;
  readonly log: Logger;
}

export class FollowedIndex<Kept extends Index> {
  readonly #options: FollowedIndexOptions<Kept>;
  #following: Promise<Kept> | undefined;
  #built: Kept | undefined;

  constructor(options: FollowedIndexOptions<Kept>) {
    this.#options = options;
  }

  /**
   * Returns the index from memory, building it on first use. Its `revision` may lag behind this voter's store. Store
   * errors propagate.
   */
  async current(): Promise<Kept> {
    this.#following ??= this.#follow();
    try {
      return await this.#following;
    } catch (thrown) {
      this.#following = undefined;
      throw thrown;
    }
  }

  /** The index if it is already built, for synchronous use. */
  get built(): Kept | undefined {
    return this.#built;
  }

  /** Builds a new index from the store, without watching for changes. */
  async readFromStore(): Promise<Kept> {
    const { objects, prefix, empty } = this.#options;
    const kept = empty();
    const { items, revision } = await objects.reader.range({ prefix });
    for (const { key, modRevision, value } of items) kept.put(key, objects.shared.objectAt(key, modRevision, value));
    kept.revision = revision;
    return kept;
  }

  async #follow(): Promise<Kept> {
    const kept = await this.readFromStore();
    this.#built = kept;
    void this.#watch(kept);
    return kept;
  }

  async #watch(kept: Kept): Promise<void> {
    const { objects, prefix, log } = this.#options;
    const request = { prefix, after: kept.revision, signal: new AbortController().signal };
    try {
      for await (const { revision, events } of objects.reader.watch(request)) {
        for (const { type, key, revision: at, value } of events) {
          if (type === "put") kept.put(key, objects.shared.objectAt(key, at, value));
          else kept.delete(key);
        }
        kept.revision = revision;
      }
    } catch (thrown) {
      log.warn("watch ended, listing the objects again", { prefix, reason: messageOf(thrown) });
    }
    // Drop the index, because it is no longer updated.
    this.#following = undefined;
    this.#built = undefined;
  }
}
