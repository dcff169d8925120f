/** The store's interface: keys with several versions, one revision counter, transactions and ordered watches. */
import type { Brand } from "#lib/brand.ts";
import type { Clock } from "#lib/clock.ts";

/** Number of transactions that changed the store; the API's `resourceVersion`. The empty store has revision 0. */
export type Revision = Brand<number, "Revision">;

export function revision(value: number): Revision {
  return value as Revision;
}

/** `/registry/<group>/<resource>/<namespace>/<name>`. Keys outside `/registry/` are internal to the fleet. */
export type StoreKey = string;

export interface KeyValue {
  readonly key: StoreKey;
  /** The value, as JSON text. */
  readonly value: string;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
}

/** True if the key was last changed at `modRevision`. 0 means that the key does not exist. */
export interface Compare {
  readonly key: StoreKey;
  readonly modRevision: Revision;
}

export type Mutation =
  | { readonly type: "put"; readonly key: StoreKey; readonly value: string }
  | { readonly type: "delete"; readonly key: StoreKey };

/** If all compares are true, all mutations happen at one new revision; else none happens. A key may be mutated once. */
export interface Txn {
  readonly compares: readonly Compare[];
  readonly mutations: readonly Mutation[];
  /** The leader's term in which the change was decided. In a later term it is refused, which stops a deposed leader. */
  readonly fence?: number;
}

export type TxnResult =
  /** The revision of the change, or the current one if there was nothing to change (deleting an absent key). */
  | { readonly kind: "committed"; readonly revision: Revision }
  /** The first compare that failed, with the key's actual `modRevision`, or 0 if the key does not exist. */
  | { readonly kind: "conflict"; readonly key: StoreKey; readonly modRevision: Revision; readonly revision: Revision }
  | { readonly kind: "fenced"; readonly term: number };

/** The commands in the Raft log. */
export type Command =
  | { readonly type: "txn"; readonly txn: Txn }
  /** Forgets values that were superseded at or before `revision`. */
  | { readonly type: "compact"; readonly revision: Revision };

export interface StoreEvent {
  readonly type: "put" | "delete";
  readonly key: StoreKey;
  /** For a put the new value, for a delete the last one. */
  readonly value: string;
  /** The value before a put that changed an existing key. */
  readonly previous?: string;
  readonly createRevision: Revision;
  readonly revision: Revision;
}

export interface RangeRequest {
  readonly prefix: StoreKey;
  /** Continues after this key. */
  readonly after?: StoreKey;
  readonly limit?: number;
  /** Reads the state as of this revision; the current one by default. */
  readonly revision?: Revision;
  /** Also count the remaining keys. */
  readonly counts?: boolean;
  /** Reads nothing from disk: all values are empty. */
  readonly keysOnly?: boolean;
}

export interface RangeResult {
  readonly items: readonly KeyValue[];
  readonly revision: Revision;
  /** Whether keys remain after the last item. */
  readonly more: boolean;
  /** The number of remaining keys, if `counts` was set. */
  readonly remaining?: number;
}

export interface WatchRequest {
  readonly prefix: StoreKey;
  /** The watch delivers every event after this revision, once and in order. */
  readonly after: Revision;
  readonly signal: AbortSignal;
  /**
   * Reports the store's revision to a watch whose prefix does not change, `everyMs` after the first change elsewhere;
   * so never while nothing changes. Without it, such a watch gets a report whenever a fifth of the history has
   * passed, at most every hundred revisions.
   */
  readonly progress?: { readonly clock: Clock; readonly everyMs: number };
}

/** The events of one or more whole revisions, up to and including `revision`. `events` may be empty. */
export interface WatchBatch {
  readonly revision: Revision;
  readonly events: readonly StoreEvent[];
}

/** The requested revision is compacted, or ahead of this voter. The API answers 410 Gone, or waits. */
export class RevisionUnavailableError extends Error {
  override readonly name = "RevisionUnavailableError";
  readonly reason: "compacted" | "future";
  readonly available: Revision;
  constructor(reason: "compacted" | "future", asked: Revision, available: Revision) {
    super(
      reason === "compacted"
        ? `revision ${asked} has been compacted: list again, then watch from ${available} or later`
        : `revision ${asked} is ahead of this voter, which is at ${available}`,
    );
    this.reason = reason;
    this.available = available;
  }
}

/** The watch fell behind the compaction because its consumer is slow. The consumer must list again. */
export class SlowWatcherError extends Error {
  override readonly name = "SlowWatcherError";
}

/** The applied state of this voter. Reads need no leader, and may lag behind the fleet's last committed change. */
export interface StoreReader {
  /** The last applied revision. */
  readonly revision: Revision;
  get(key: StoreKey): Promise<KeyValue | undefined>;
  /** Lists the keys under a prefix. Throws `RevisionUnavailableError` if the revision is compacted or not reached yet. */
  range(request: RangeRequest): Promise<RangeResult>;
  /** Ends when the signal aborts; throws `RevisionUnavailableError` or `SlowWatcherError`. */
  watch(request: WatchRequest): AsyncIterable<WatchBatch>;
}
