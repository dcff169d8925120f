/**
 * An index over the objects of a collection, kept in memory by a watch of this voter's store; it needs no leader. It is
 * built at the first use, and followed until the store closes.
 */
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import type { Revision, StoreKey } from "../../store/types.ts";
import type { ObjectStore } from "./object-store.ts";

export interface Index {
  /** Everything that was written up to here is in it. */
  revision: Revision;
  put(key: StoreKey, object: ApiObject): void;
  delete(key: StoreKey): void;
}

export interface FollowedIndexOptions<Kept extends Index> {
  readonly objects: Pick<ObjectStore, "reader" | "shared">;
  /** Of the collection's keys. */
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
   * Without reading anything again; it may lag behind what this voter has applied, as its `revision` tells. Throws what
   * the store throws where it cannot be read.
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

  /** What `current` resolves with, if that needs no wait. */
  get built(): Kept | undefined {
    return this.#built;
  }

  /** Built from all present objects, and not followed. */
  async fresh(): Promise<Kept> {
    const { objects, prefix, empty } = this.#options;
    const kept = empty();
    const { items, revision } = await objects.reader.range({ prefix });
    for (const { key, modRevision, value } of items) kept.put(key, objects.shared.at(key, modRevision, value));
    kept.revision = revision;
    return kept;
  }

  async #follow(): Promise<Kept> {
    const kept = await this.fresh();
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
          if (type === "put") kept.put(key, objects.shared.at(key, at, value));
          else kept.delete(key);
        }
        kept.revision = revision;
      }
    } catch (thrown) {
      log.warn("watch ended, listing the objects again", { prefix, reason: messageOf(thrown) });
    }
    // Never answer from what is no longer kept current.
    this.#following = undefined;
    this.#built = undefined;
  }
}
