/**
 * The watches that have caught up and wait for changes. A change wakes only the affected watches, because there are
 * many: a leader's controllers alone keep dozens, and each client may add more.
 */
import { type Revision, revision, type WatchRequest } from "./types.ts";
import type { Version } from "./version.ts";
import type { VersionIndex } from "./version-index.ts";

export interface WaitResult {
  /** Up to this revision there is no change under the prefix. */
  readonly seen: Revision;
  /** Whether the watch should report `seen` to its consumer as progress. */
  readonly isProgressDue: boolean;
}

interface Waiter {
  readonly prefix: string;
  /** The last revision that was reported to the consumer. */
  readonly reported: Revision;
  wake(): void;
  /** Called for a revision without a change under the prefix. */
  noteUnrelatedRevision(): void;
}

/**
 * Returns how many unrelated revisions may pass before a watch reports its progress: a fifth of the history, and at
 * least 100. Otherwise its last revision might be compacted before the client resumes.
 */
export function silentRevisionsMax(index: Pick<VersionIndex, "revision" | "compacted">): number {
  return Math.max(100, Math.floor((index.revision - index.compacted) / 5));
}

export class WaitingWatches {
  /** The waiters, by their prefix up to its last slash. */
  readonly #byFolder = new Map<string, Set<Waiter>>();
  /** The waiters that have not yet seen an unrelated revision. */
  readonly #recent = new Set<Waiter>();
  /** All watches affected by changes up to this revision have been woken. */
  #announced = revision(0);
  /** A lower bound of the revisions that the waiting watches have last reported. */
  #reportedMin = Number.POSITIVE_INFINITY;

  /** Wakes the watches that the newest revision concerns. `versions` are all changes of that revision. */
  notifyChanges(versions: readonly Version[], index: VersionIndex): void {
    for (const { key } of versions) this.#wakeAffected(key);
    this.#announced = index.revision;
    for (const waiter of this.#recent) {
      this.#recent.delete(waiter);
      waiter.noteUnrelatedRevision();
    }
    const dueThrough = index.revision - silentRevisionsMax(index);
    if (this.#reportedMin <= dueThrough) this.#wakeThrough(dueThrough);
  }

  wakeAll(): void {
    this.#wakeThrough(Number.POSITIVE_INFINITY);
  }

  /** Resolves when there may be something to report. `seen` is the newest revision. */
  wait({ prefix, signal, progress }: WatchRequest, seen: Revision, reported: Revision): Promise<WaitResult> {
    return new Promise((resolve) => {
      let cancelTimer: (() => void) | undefined;
      const finish = (isProgressDue: boolean) => {
        cancelTimer?.();
        this.#remove(waiter);
        signal.removeEventListener("abort", wake);
        resolve({ seen: revision(Math.max(seen, this.#announced)), isProgressDue });
      };
      const wake = () => finish(false);
      const noteUnrelatedRevision = () => {
        cancelTimer ??= progress?.clock.after(progress.everyMs, () => finish(true));
      };
      const waiter: Waiter = { prefix, reported, wake, noteUnrelatedRevision };
      this.#add(waiter);
      signal.addEventListener("abort", wake);
      if (seen > reported) noteUnrelatedRevision();
    });
  }

  #wakeAffected(key: string): void {
    let end = 0;
    do {
      const waiters = this.#byFolder.get(key.slice(0, end));
      if (waiters !== undefined) for (const waiter of waiters) if (key.startsWith(waiter.prefix)) waiter.wake();
      end = key.indexOf("/", end) + 1;
    } while (end > 0);
  }

  /** Wakes the waiters whose last reported revision is at most `reported`. */
  #wakeThrough(reported: number): void {
    this.#reportedMin = Number.POSITIVE_INFINITY;
    for (const waiters of this.#byFolder.values()) {
      for (const waiter of waiters) {
        if (waiter.reported <= reported) waiter.wake();
        else this.#reportedMin = Math.min(this.#reportedMin, waiter.reported);
      }
    }
  }

  #add(waiter: Waiter): void {
    const folder = folderOf(waiter.prefix);
    const waiters = this.#byFolder.get(folder);
    if (waiters === undefined) this.#byFolder.set(folder, new Set([waiter]));
    else waiters.add(waiter);
    this.#recent.add(waiter);
    this.#reportedMin = Math.min(this.#reportedMin, waiter.reported);
  }

  #remove(waiter: Waiter): void {
    const folder = folderOf(waiter.prefix);
    const waiters = this.#byFolder.get(folder);
    waiters?.delete(waiter);
    if (waiters?.size === 0) this.#byFolder.delete(folder);
    this.#recent.delete(waiter);
  }
}

function folderOf(prefix: string): string {
  return prefix.slice(0, prefix.lastIndexOf("/") + 1);
}
