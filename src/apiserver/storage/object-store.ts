/** The API server's view of the replicated store: objects instead of text, and a deadline on every wait. */
import { ApiError } from "#api/api-error.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Clock } from "#lib/clock.ts";
import { OutcomeUnknownError, type ReplicatedStore } from "#replication/ports.ts";
import type { Revision, StoreKey, StoreReader, Txn, TxnResult } from "#store/types.ts";
import { decodeObject } from "./object-codec.ts";
import { collectionPrefix, objectKey } from "./object-key.ts";
import { SharedJson } from "./shared-json.ts";
import { withDeadline } from "./with-deadline.ts";

/** The deadline of barriers and writes: longer than an election, but short enough for a waiting user. */
const fleetDeadlineMs = 10_000;

export interface StoredObject {
  /** The object with its `resourceVersion`. It is shared, so do not change it. */
  readonly object: ApiObject;
  readonly modRevision: Revision;
}

export interface ObjectStore {
  readonly reader: StoreReader;
  readonly shared: Pick<SharedObjects, "objectAt">;
  /** Returns the JSON that clients see, with a final newline. The buffer is shared, so do not change it. */
  json(key: StoreKey, revision: Revision, value: string): Buffer;
  /** Like `json`, but only if that version is cached. Absent if the backend has no JSON cache. */
  keptJson?(key: StoreKey, revision: Revision): Buffer | undefined;
  /** Decodes a private copy of an object, such as the state before a change. */
  decode(value: string, revision: Revision): ApiObject;
  /** Reads an object from this voter's local state, which may lag behind the fleet's. */
  get(key: StoreKey): Promise<StoredObject | undefined>;
  /** Resolves when reads show all that was committed before. Throws `NoLeaderError` or `DeadlineError`. */
  barrier(signal: AbortSignal | undefined): Promise<void>;
  /** Commits a transaction. Throws `NoLeaderError`, `OutcomeUnknownError` or `DeadlineError`. */
  commit(txn: Txn, signal: AbortSignal | undefined): Promise<TxnResult>;
}

/** The store methods that `ObjectStore` needs. */
export type ObjectBackend = Pick<ReplicatedStore, "reader" | "readBarrier" | "transact"> &
  Partial<Pick<ReplicatedStore, "findMajorityError">>;

/** Creates an `ObjectStore`. `prepare` is called with each decoded object before it is shared. */
export function createObjectStore(
  store: ObjectBackend,
  clock: Clock,
  prepare?: (object: ApiObject) => ApiObject,
): ObjectStore {
  const { reader } = store;
  const shared = new SharedObjects(prepare);
  const encoded = new SharedJson(clock);
  const whyNoRead = () => store.findMajorityError?.();
  const whyNoWrite = () => {
    const cause = whyNoRead();
    return cause && new OutcomeUnknownError(cause.message, { cause });
  };
  return {
    reader,
    shared,
    json: (key, revision, value) => encoded.jsonAt(key, revision, value),
    keptJson: (key, revision) => encoded.cachedJson(key, revision),
    decode: decodeObject,
    async get(key) {
      const found = await reader.get(key);
      if (found === undefined) return undefined;
      const { modRevision, value } = found;
      return { object: shared.objectAt(key, modRevision, value), modRevision };
    },
    barrier: (signal) =>
      withDeadline(clock, fleetDeadlineMs, signal, (bounded) => store.readBarrier(bounded), whyNoRead),
    commit: (txn, signal) =>
      withDeadline(clock, fleetDeadlineMs, signal, (bounded) => store.transact(txn, bounded), whyNoWrite),
  };
}

/**
 * One object in memory for each version that this process still uses: the informers of the scheduler, the controllers
 * and the boards all cache the same pods.
 */
class SharedObjects {
  readonly #held = new Map<string, WeakRef<ApiObject>>();
  readonly #released = new FinalizationRegistry<string>((version) => {
    if (this.#held.get(version)?.deref() === undefined) this.#held.delete(version);
  });
  readonly #prepare: (object: ApiObject) => ApiObject;

  /** `prepare` is called with each object before it is shared; tests use this to freeze it. */
  constructor(prepare: (object: ApiObject) => ApiObject = (object) => object) {
    this.#prepare = prepare;
  }

  /** Returns the shared object for `value`, which was written at `revision`. Do not change it. */
  objectAt(key: StoreKey, revision: Revision, value: string): ApiObject {
    const version = `${key}@${revision}`;
    const known = this.#held.get(version)?.deref();
    if (known !== undefined) return known;
    const object = this.#prepare(decodeObject(value, revision));
    this.#held.set(version, new WeakRef(object));
    this.#released.register(object, version);
    return object;
  }
}

export interface WriteOptions {
  /** Whether the request is only checked and answered, without writing anything. */
  readonly dryRun: boolean;
  /** The Raft term of the controller that writes. The write is refused once a later leader has taken over. */
  readonly fence?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called after the commit. A creation has no `before`, and a removal no `after`. */
  readonly onWritten?: ((before: ApiObject | undefined, after: ApiObject | undefined) => void) | undefined;
}

export function fenceOf({ fence }: WriteOptions): { readonly fence?: number } {
  return fence === undefined ? {} : { fence };
}

/** The error for a write by an earlier leader's controller, after `term` has begun. */
export function fencedError(resource: AnyResource, name: string, term: number): ApiError {
  return ApiError.conflict(resource, name, `the writer is no longer the leader: term ${term} has begun`);
}

/** All objects of a kind that this voter has, or those of one namespace. */
export async function readCollection(
  { reader, shared }: Pick<ObjectStore, "reader" | "shared">,
  resource: AnyResource,
  namespace: string | undefined,
): Promise<readonly (StoredObject & { readonly key: StoreKey })[]> {
  const { items } = await reader.range({ prefix: collectionPrefix(resource, namespace) });
  return items.map(({ key, modRevision, value }) => ({
    key,
    modRevision,
    object: shared.objectAt(key, modRevision, value),
  }));
}

/** Reads the namespace for a new object. If it seems missing or terminating, this voter catches up and looks again. */
export async function findNamespace(
  fleet: ObjectStore,
  name: string,
  signal: AbortSignal | undefined,
): Promise<StoredObject | undefined> {
  const key = objectKey(namespaceResource, { name });
  const found = await fleet.get(key);
  if (found !== undefined && found.object.metadata.deletionTimestamp === undefined) return found;
  await fleet.barrier(signal);
  return fleet.get(key);
}
