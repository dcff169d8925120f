/**
 * Watches, as cursors over the store's history.
 *
 * A watch consists of a prefix and a revision. It has no queue: when its consumer asks for more, it reads on from its
 * revision, in memory or in the backend. So a slow consumer holds at most one batch, and ends only when a compaction
 * removes the history that it still needs.
 */
import type { AppliedState } from "./applied-state.ts";
import { type Revision, SlowWatcherError, type StoreEvent, type WatchBatch, type WatchRequest } from "./types.ts";
import type { Version } from "./version.ts";
import type { VersionIndex } from "./version-index.ts";
import { silentRevisionsMax, WaitingWatches } from "./waiting-watches.ts";

/** A batch ends with the revision that reaches one of these limits; the size is in UTF-16 units. */
const batchEventsMax = 250;
const batchSizeMax = 500_000;

interface Change {
  readonly version: Version;
  /** The put that this change replaced or deleted. */
  readonly before: Version | undefined;
}

interface Batch {
  readonly changes: readonly Change[];
  /** The last revision that was searched. */
  readonly reached: Revision;
  readonly events: Promise<readonly StoreEvent[]>;
}

/** The maximum number of changes in a batch that watches share. Larger ones occur only when a watch is catching up. */
const sharedChangesMax = 50;
const sharedBatchesMax = 50;
/**
 * The size limit of the shared batches, except the last, in UTF-16 units. They stay in memory until the next change,
 * which may take long in an idle fleet.
 */
const sharedSizeMax = 1_000_000;

export class WatchHub {
  readonly #state: AppliedState;
  readonly #waiting = new WaitingWatches();
  #closed = false;
  /** The batches read at the newest revision, shared among watches of the same prefix; there may be hundreds. */
  readonly #shared = new Map<string, Batch>();
  #sharedSize = 0;
  #sharedAt: { readonly index: VersionIndex; readonly revision: Revision } | undefined;

  constructor(state: AppliedState) {
    this.#state = state;
  }

  /** Call this when `versions`, all of the newest revision, have been added to the index. */
  notifyChanges(versions: readonly Version[]): void {
    this.#waiting.notifyChanges(versions, this.#state.index);
  }

  /** Wakes every watch; call this when a snapshot has replaced the state. */
  wakeAll(): void {
    this.#waiting.wakeAll();
  }

  close(): void {
    this.#closed = true;
    this.wakeAll();
  }

  async *watch(request: WatchRequest): AsyncGenerator<WatchBatch, void, undefined> {
    const { prefix, after, signal } = request;
    if (!signal.aborted) this.#state.index.requireReadable(after);
    let seen = after;
    let reported = after;
    let isProgressDue = false;
    while (!signal.aborted && !this.#closed) {
      const { index } = this.#state;
      if (seen < index.compacted) {
        throw new SlowWatcherError(
          `the watch is too slow: it is at revision ${seen}, and the history is compacted up to ${index.compacted}; list again`,
        );
      }
      const { changes, reached, events: reading } = this.#batchAfter(index, prefix, seen);
      seen = reached;
      const isReportDue = seen - reported >= (isProgressDue ? 1 : silentRevisionsMax(index));
      if (changes.length === 0 && !isReportDue) {
        ({ seen, isProgressDue } = await this.#waiting.wait(request, seen, reported));
        continue;
      }
      const events = await reading;
      if (signal.aborted) return;
      reported = seen;
      isProgressDue = false;
      yield { revision: seen, events };
    }
  }

  #batchAfter(index: VersionIndex, prefix: string, after: Revision): Batch {
    if (this.#sharedAt?.index !== index || this.#sharedAt.revision !== index.revision) {
      this.#shared.clear();
      this.#sharedSize = 0;
      this.#sharedAt = { index, revision: index.revision };
    }
    const key = `${after}${prefix}`;
    const known = this.#shared.get(key);
    if (known !== undefined) return known;
    const { changes, reached, size } = nextChanges(index, prefix, after);
    const batch = { changes, reached, events: changes.length === 0 ? noEvents : this.#readEvents(changes) };
    const hasSpace = this.#shared.size < sharedBatchesMax && this.#sharedSize < sharedSizeMax;
    if (hasSpace && changes.length > 0 && changes.length <= sharedChangesMax) {
      this.#shared.set(key, batch);
      this.#sharedSize += size;
      // Do not cache a failed read, so that the next watch tries the disk again.
      batch.events.catch(() => this.#forget(key, batch));
    }
    return batch;
  }

  #forget(key: string, batch: Batch): void {
    if (this.#shared.get(key) === batch) this.#shared.delete(key);
  }

  async #readEvents(changes: readonly Change[]): Promise<StoreEvent[]> {
    const puts: Version[] = [];
    for (const { version, before } of changes) {
      if (before !== undefined) puts.push(before);
      if (version.type === "put") puts.push(version);
    }
    const values = await this.#state.values(puts, true);
    let at = 0;
    return changes.map(({ version: { type, key, createRevision, modRevision: revision }, before }) => {
      const previous = before === undefined ? undefined : values[at++];
      if (type === "delete") return { type, key, createRevision, revision, value: previous ?? "" };
      const value = values[at++] ?? "";
      return previous === undefined
        ? { type, key, createRevision, revision, value }
        : { type, key, createRevision, revision, value, previous };
    });
  }
}

const noEvents: Promise<readonly StoreEvent[]> = Promise.resolve([]);

/** One batch of changes under `prefix` after `after`. `reached` is the last revision that was searched. */
function nextChanges(index: VersionIndex, prefix: string, after: Revision) {
  const changes: Change[] = [];
  let size = 0;
  for (const version of index.changesAfter(after)) {
    const last = changes.at(-1)?.version.modRevision;
    const full = changes.length >= batchEventsMax || size >= batchSizeMax;
    if (full && last !== undefined && version.modRevision > last) return { changes, reached: last, size };
    if (!version.key.startsWith(prefix)) continue;
    const before = index.previousPut(version);
    changes.push({ version, before });
    size += version.size + (before?.size ?? 0);
  }
  return { changes, reached: index.revision, size };
}
