/** An informer's cache: the objects of one kind by key, and by the indexes that its users define. */
import type { ApiObject } from "#api/meta/object-meta.ts";

/** Returns an object's cache key: `<namespace>/<name>`, or only the name for a cluster-scoped object. */
export function objectKey(object: { readonly metadata: { name: string; namespace?: string | undefined } }): string {
  const { namespace, name } = object.metadata;
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** Splits a cache key into namespace and name. */
export function parseObjectKey(key: string): { readonly namespace?: string; readonly name: string } {
  const slash = key.indexOf("/");
  return slash < 0 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** Looks up objects by a value derived from them. An object may have any number of such values. */
export interface Index<T> {
  /** Returns the same array until one of its objects changes, so that callers can cache derived results. */
  get(value: string): readonly T[];
}

interface Bucket<T> {
  readonly objects: Map<string, T>;
  list: readonly T[] | undefined;
}

const none: readonly never[] = [];

/** A live view of the cache. Never change its objects: other users share them. */
export interface ObjectCache<T> {
  readonly size: number;
  get(key: string): T | undefined;
  /** Returns all objects. The result can be iterated any number of times. */
  values(): Iterable<T>;
  /** Returns all objects. The list stays identical until an object changes, so callers can cache derived values. */
  list(): readonly T[];
  /** Returns an index of the objects by the values from `valuesOf`. Pass the same function to reuse the index. */
  indexBy(valuesOf: (object: T) => readonly string[]): Index<T>;
}

/** The writing side of the cache, for the informer only. */
export class IndexedCache<T extends ApiObject> implements ObjectCache<T> {
  readonly #objects = new Map<string, T>();
  readonly #indexes = new Map<(object: T) => readonly string[], Map<string, Bucket<T>>>();
  #list: readonly T[] | undefined;

  get size(): number {
    return this.#objects.size;
  }

  get(key: string): T | undefined {
    return this.#objects.get(key);
  }

  values(): Iterable<T> {
    return { [Symbol.iterator]: () => this.#objects.values() };
  }

  list(): readonly T[] {
    this.#list ??= Array.from(this.#objects.values());
    return this.#list;
  }

  keys(): Iterable<string> {
    return { [Symbol.iterator]: () => this.#objects.keys() };
  }

  indexBy(valuesOf: (object: T) => readonly string[]): Index<T> {
    let index = this.#indexes.get(valuesOf);
    if (index === undefined) {
      index = new Map();
      this.#indexes.set(valuesOf, index);
      for (const [key, object] of this.#objects) addToIndex(index, valuesOf(object), key, object);
    }
    const built = index;
    return {
      get(value) {
        const bucket = built.get(value);
        if (bucket === undefined) return none;
        bucket.list ??= Array.from(bucket.objects.values());
        return bucket.list;
      },
    };
  }

  /** Stores the object and returns the previous one. */
  set(key: string, object: T): T | undefined {
    const previous = this.delete(key);
    this.#objects.set(key, object);
    for (const [valuesOf, index] of this.#indexes) addToIndex(index, valuesOf(object), key, object);
    return previous;
  }

  delete(key: string): T | undefined {
    this.#list = undefined;
    const previous = this.#objects.get(key);
    if (previous === undefined) return undefined;
    this.#objects.delete(key);
    for (const [valuesOf, index] of this.#indexes) {
      for (const value of valuesOf(previous)) {
        const bucket = index.get(value);
        if (bucket === undefined) continue;
        bucket.objects.delete(key);
        bucket.list = undefined;
        if (bucket.objects.size === 0) index.delete(value);
      }
    }
    return previous;
  }
}

function addToIndex<T>(index: Map<string, Bucket<T>>, values: readonly string[], key: string, object: T): void {
  for (const value of values) {
    const bucket = index.getOrInsertComputed(value, () => ({ objects: new Map<string, T>(), list: undefined }));
    bucket.objects.set(key, object);
    bucket.list = undefined;
  }
}
