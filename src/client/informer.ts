/** Keeps a cache of one kind: lists its objects, then watches them, and reports every change once and in order. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import { AssertionError } from "#lib/assert.ts";
import { type BackoffLimits, backoffMs } from "#lib/backoff.ts";
import { delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { onAbort } from "#lib/on-abort.ts";
import type { Environment } from "./controller.ts";
import { IndexedCache, type ObjectCache, objectKey } from "./object-cache.ts";
import { versionNumber } from "./resource-version.ts";

export type Change<T> =
  | { readonly type: "added"; readonly key: string; readonly object: T }
  | { readonly type: "updated"; readonly key: string; readonly old: T; readonly object: T }
  | { readonly type: "deleted"; readonly key: string; readonly object: T };

/** The source of an informer's objects, usually an `ApiClient`. */
export interface InformerSource<T extends ApiObject> {
  list(signal: AbortSignal): Promise<{ readonly resourceVersion: string; readonly items: readonly T[] }>;
  watch(resourceVersion: string, signal: AbortSignal): AsyncIterable<SourceEvent<T>>;
}

export type SourceEvent<T> =
  | { readonly type: "put" | "delete"; readonly object: T }
  | { readonly type: "bookmark"; readonly resourceVersion: string }
  /** The version to watch from is compacted, so a new list is needed. */
  | { readonly type: "expired" }
  | { readonly type: "failed"; readonly message: string };

/** The reading side of an informer, shared by all users of the kind. */
export interface Informer<T> {
  readonly cache: ObjectCache<T>;
  /** Whether the cache contains a complete list. */
  readonly synced: boolean;
  /** Resolves once synced; rejects with the signal's reason. */
  whenSynced(signal: AbortSignal): Promise<void>;
  /** Resolves once the cache has reached `resourceVersion`, so that a controller can read its own writes. */
  whenCaughtUp(resourceVersion: string | undefined, signal: AbortSignal): Promise<void>;
  /** Calls `handler` for every existing object, then for every change, after the cache contains it. */
  onChange(handler: (change: Change<T>) => void): () => void;
}

interface Waiter {
  readonly version: number;
  readonly resolve: () => void;
}

const reconnect: BackoffLimits = { delayMsMin: 50, delayMsMax: 5000 };

export class WatchingInformer<T extends ApiObject> implements Informer<T> {
  readonly #name: string;
  readonly #source: InformerSource<T>;
  readonly #environment: Environment;
  readonly #cache = new IndexedCache<T>();
  readonly #handlers = new Set<(change: Change<T>) => void>();
  readonly #waiters = new Set<Waiter>();
  /** The version to watch from; undefined if a list is needed. */
  #resourceVersion: string | undefined;
  #synced = false;

  constructor(name: string, source: InformerSource<T>, environment: Environment) {
    this.#name = name;
    this.#source = source;
    this.#environment = environment;
  }

  get cache(): ObjectCache<T> {
    return this.#cache;
  }

  get synced(): boolean {
    return this.#synced;
  }

  whenSynced(signal: AbortSignal): Promise<void> {
    return this.#synced ? Promise.resolve() : this.#waitForVersion(0, signal);
  }

  whenCaughtUp(resourceVersion: string | undefined, signal: AbortSignal): Promise<void> {
    const version = versionNumber(resourceVersion);
    if (this.#synced && versionNumber(this.#resourceVersion) >= version) return Promise.resolve();
    return this.#waitForVersion(version, signal);
  }

  onChange(handler: (change: Change<T>) => void): () => void {
    for (const object of this.#cache.values()) handler({ type: "added", key: objectKey(object), object });
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  /** Runs until the signal aborts. After a failure it retries with back-off. Rejects only on a bug. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random, log } = this.#environment;
    let failures = 0;
    while (!signal.aborted) {
      const before = this.#resourceVersion;
      try {
        if (this.#resourceVersion === undefined) await this.#list(signal);
        await this.#watch(this.#resourceVersion ?? "0", signal);
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof AssertionError) throw error;
        log.debug("informer interrupted", { kind: this.#name, reason: messageOf(error) });
      }
      // Count a watch without any change as a failure, so that the back-off grows if the server ends watches at once.
      failures = before === this.#resourceVersion ? failures + 1 : 0;
      try {
        await delay(clock, backoffMs(reconnect, failures, random), signal);
      } catch {
        return;
      }
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { resourceVersion, items } = await this.#source.list(signal);
    const listed = new Map(items.map((object) => [objectKey(object), object]));
    for (const key of Array.from(this.#cache.keys())) if (!listed.has(key)) this.#remove(key);
    for (const [key, object] of listed) this.#put(key, object);
    this.#synced = true;
    this.#advanceVersion(resourceVersion);
  }

  async #watch(from: string, signal: AbortSignal): Promise<void> {
    for await (const event of this.#source.watch(from, signal)) {
      if (signal.aborted) return;
      switch (event.type) {
        case "put":
          this.#put(objectKey(event.object), event.object);
          this.#advanceVersion(event.object.metadata.resourceVersion);
          break;
        case "delete":
          this.#remove(objectKey(event.object), event.object);
          this.#advanceVersion(event.object.metadata.resourceVersion);
          break;
        case "bookmark":
          this.#advanceVersion(event.resourceVersion);
          break;
        case "expired":
          this.#resourceVersion = undefined;
          return;
        case "failed":
          throw new Error(event.message);
      }
    }
  }

  #put(key: string, object: T): void {
    const known = this.#cache.get(key);
    if (known !== undefined && known.metadata.resourceVersion === object.metadata.resourceVersion) return;
    // A new uid means that the object was deleted and recreated between two lists, so report the deletion too.
    if (known !== undefined && known.metadata.uid !== object.metadata.uid) this.#remove(key);
    const old = this.#cache.set(key, object);
    this.#notifyHandlers(old === undefined ? { type: "added", key, object } : { type: "updated", key, old, object });
  }

  #remove(key: string, last?: T): void {
    const known = this.#cache.delete(key);
    if (known !== undefined) this.#notifyHandlers({ type: "deleted", key, object: last ?? known });
  }

  #notifyHandlers(change: Change<T>): void {
    for (const handler of this.#handlers) handler(change);
  }

  #advanceVersion(resourceVersion: string | undefined): void {
    if (resourceVersion !== undefined) this.#resourceVersion = resourceVersion;
    const version = versionNumber(this.#resourceVersion);
    for (const waiter of this.#waiters) if (this.#synced && waiter.version <= version) waiter.resolve();
  }

  #waitForVersion(version: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal.aborted) return reject(signal.reason);
      const end = (settle: () => void) => {
        this.#waiters.delete(waiter);
        stopListening();
        settle();
      };
      const waiter: Waiter = { version, resolve: () => end(resolve) };
      const stopListening = onAbort(signal, () => end(() => reject(signal.reason)));
      this.#waiters.add(waiter);
    });
  }
}
