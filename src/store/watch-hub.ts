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

/** A batch ends with the revision that reaches one of these limits; the size is in UTF-16 units. */
const batchEventsMax = 250;
const batchSizeMax = 500_000;
/**
 * After this many revisions without a change under its prefix, a watch still reports its progress. Else its last
 * revision might be compacted when the client resumes. The request may ask for more frequent reports.
 */
const silentRevisionsMax = 100;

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

/** Larger batches are of watches that catch up, each from a revision of its own. */
const sharedChangesMax = 50;
const sharedBatchesMax = 50;
/**
 * Of all shared batches but the last, in UTF-16 units: an idle fleet keeps them until its next change, which may be far
 * off.
 */
const sharedSizeMax = 1_000_000;

interface Waiter {
  readonly prefix: string;
  /** The last revision that was searched, and the last one that was reported to the consumer. */
  seen: Revision;
  readonly reported: Revision;
  readonly wake: () => void;
  /** There is a new revision without a change under the prefix. */
  readonly notePassed: () => void;
}

interface Waited {
  /** Up to this revision there is no change under the prefix. */
  readonly seen: Revision;
  /** Whether to report that revision. */
  readonly isProgressDue: boolean;
}

export class WatchHub {
  readonly #state: AppliedState;
  readonly #waiters = new Set<Waiter>();
  #closed = false;
  /** What watches of the same keys read of the newest revision: there may be hundreds of them. */
  readonly #shared = new Map<string, Batch>();
  #sharedSize = 0;
  #sharedAt: { readonly index: VersionIndex; readonly revision: Revision } | undefined;

  constructor(state: AppliedState) {
    this.#state = state;
  }

  /** Call this when `versions`, all of the newest revision, have been added to the index. */
  announce(versions: readonly Version[]): void {
    for (const waiter of this.#waiters) {
      const isAffected = versions.some((version) => version.key.startsWith(waiter.prefix));
      if (isAffected || this.#state.index.revision - waiter.reported >= silentRevisionsMax) waiter.wake();
      else waiter.notePassed();
    }
  }

  /** Wakes every watch; call this when a snapshot has replaced the state. */
  wakeAll(): void {
    for (const waiter of this.#waiters) waiter.wake();
  }

  /** Ends every watch. */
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
      const isReportDue = seen - reported >= (isProgressDue ? 1 : silentRevisionsMax);
      if (changes.length === 0 && !isReportDue) {
        ({ seen, isProgressDue } = await this.#next(request, seen, reported));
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
    const batch = { changes, reached, events: changes.length === 0 ? noEvents : this.#events(changes) };
    const hasSpace = this.#shared.size < sharedBatchesMax && this.#sharedSize < sharedSizeMax;
    if (hasSpace && changes.length > 0 && changes.length <= sharedChangesMax) {
      this.#shared.set(key, batch);
      this.#sharedSize += size;
      // The next watch reads again, because the disk may answer then.
      batch.events.catch(() => this.#forget(key, batch));
    }
    return batch;
  }

  #forget(key: string, batch: Batch): void {
    if (this.#shared.get(key) === batch) this.#shared.delete(key);
  }

  /** Resolves when there may be something to report. */
  #next({ prefix, signal, progress }: WatchRequest, seen: Revision, reported: Revision): Promise<Waited> {
    return new Promise((resolve) => {
      let cancelTimer: (() => void) | undefined;
      const finish = (isProgressDue: boolean) => {
        cancelTimer?.();
        this.#waiters.delete(waiter);
        signal.removeEventListener("abort", wake);
        resolve({ seen: waiter.seen, isProgressDue });
      };
      const wake = () => finish(false);
      const startTimer = () => {
        cancelTimer ??= progress?.clock.after(progress.everyMs, () => finish(true));
      };
      const notePassed = () => {
        waiter.seen = this.#state.index.revision;
        startTimer();
      };
      const waiter: Waiter = { prefix, seen, reported, wake, notePassed };
      this.#waiters.add(waiter);
      signal.addEventListener("abort", wake, { once: true });
      if (seen > reported) startTimer();
    });
  }

  async #events(changes: readonly Change[]): Promise<StoreEvent[]> {
    const puts = changes.flatMap(({ version, before }) => [version, before]).filter(isPut);
    const values = await this.#state.values(puts, true);
    const byVersion = new Map(puts.map((version, at) => [version, values[at] ?? ""]));
    return changes.map(({ version, before }) => {
      const { type, key, createRevision, modRevision } = version;
      const previous = before && byVersion.get(before);
      const event = { type, key, createRevision, revision: modRevision };
      if (type === "delete") return { ...event, value: previous ?? "" };
      return { ...event, value: byVersion.get(version) ?? "", ...(previous !== undefined && { previous }) };
    });
  }
}

const noEvents: Promise<readonly StoreEvent[]> = Promise.resolve([]);

function isPut(version: Version | undefined): version is Version {
  return version?.type === "put";
}

/** One batch of changes under `prefix` after `after`. `reached` is the last revision that was searched. */
function nextChanges(index: VersionIndex, prefix: string, after: Revision) {
  const changes: Change[] = [];
  let size = 0;
  for (const version of index.changesAfter(after)) {
    const last = changes.at(-1)?.version.modRevision;
    const full = changes.length >= batchEventsMax || size >= batchSizeMax;
    if (full && last !== undefined && version.modRevision > last) return { changes, reached: last, size };
    if (!version.key.startsWith(prefix)) continue;
    const before = index.before(version);
    changes.push({ version, before });
    size += version.size + (before?.size ?? 0);
  }
  return { changes, reached: index.revision, size };
}
