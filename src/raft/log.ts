/** The log in memory: the entries after a snapshot, and how many of them are on disk. */
import { assert } from "#lib/assert.ts";
import { type Entry, type EntryPosition, entryBytes } from "./message.ts";

export interface RaftLog {
  /** The entry just before `entries`, of which only the term is known. */
  base: EntryPosition;
  /** Contiguous from `base.index + 1`. */
  entries: Entry[];
  /** The log is on disk up to this index. */
  stableIndex: number;
  /** The last index of the disk write in progress; equals `stableIndex` if there is none. */
  persistingIndex: number;
}

/** A log whose entries are all on disk. */
export function createLog(base: EntryPosition, entries: readonly Entry[]): RaftLog {
  const stableIndex = entries.at(-1)?.index ?? base.index;
  const log = { base, entries: [...entries], stableIndex, persistingIndex: stableIndex };
  assert(stableIndex === base.index + entries.length, "a log has no gaps");
  return log;
}

export function lastIndex(log: RaftLog): number {
  return log.base.index + log.entries.length;
}

export function lastTerm(log: RaftLog): number {
  return log.entries.at(-1)?.term ?? log.base.term;
}

export function entryAt(log: RaftLog, index: number): Entry | undefined {
  return log.entries[index - log.base.index - 1];
}

/** The term of the entry at `index`; undefined before `base` and after the end. */
export function termAt(log: RaftLog, index: number): number | undefined {
  return index === log.base.index ? log.base.term : entryAt(log, index)?.term;
}

/** Entries from `from` through `to`, up to `bytesMax` in size, but at least one if there is any. */
export function entriesBetween(log: RaftLog, from: number, to: number, bytesMax = Number.POSITIVE_INFINITY): Entry[] {
  assert(from > log.base.index, "compacted entries are not read");
  const found: Entry[] = [];
  let bytes = 0;
  for (let index = from; index <= to; index += 1) {
    const entry = entryAt(log, index);
    if (entry === undefined) break;
    bytes += entryBytes(entry);
    if (bytes > bytesMax && found.length > 0) break;
    found.push(entry);
  }
  return found;
}

/** Writes `entries` at their indexes, and removes all old entries from the first of them on. */
export function replaceFrom(log: RaftLog, entries: readonly Entry[]): void {
  const first = entries[0];
  if (first === undefined) return;
  assert(first.index > log.base.index && first.index <= lastIndex(log) + 1, "entries join the log without a gap");
  if (first.index <= lastIndex(log)) {
    log.entries.length = first.index - log.base.index - 1;
    // The disk, or the write in progress, holds the replaced entries, so the new ones must be written again.
    log.stableIndex = Math.min(log.stableIndex, first.index - 1);
    log.persistingIndex = Math.min(log.persistingIndex, first.index - 1);
  }
  for (const entry of entries) log.entries.push(entry);
}

/** Removes all entries and starts after a snapshot. */
export function resetTo(log: RaftLog, position: EntryPosition): void {
  log.base = { index: position.index, term: position.term };
  log.entries = [];
  log.stableIndex = position.index;
  log.persistingIndex = position.index;
}

/** Removes entries up to `index` from memory. They must be on disk. */
export function compactTo(log: RaftLog, index: number): void {
  if (index <= log.base.index) return;
  const term = termAt(log, index);
  assert(term !== undefined && index <= log.stableIndex, "only what the disk holds leaves the memory");
  log.entries.splice(0, index - log.base.index);
  log.base = { index, term };
}

/** Whether a log that ends at this index and term is at least as up to date as this one (thesis §3.6.1). */
export function isUpToDate(log: RaftLog, index: number, term: number): boolean {
  return term > lastTerm(log) || (term === lastTerm(log) && index >= lastIndex(log));
}

/**
 * Returns the last position up to `index` whose term is at most `term`: the last one at which two logs can match. This
 * skips whole terms after a conflict. Returns `base` if the log in memory does not reach back far enough.
 */
export function lastPossibleMatch(log: RaftLog, index: number, term: number): EntryPosition {
  let candidate = Math.min(index, lastIndex(log));
  while (candidate > log.base.index && (termAt(log, candidate) ?? 0) > term) candidate -= 1;
  return { index: candidate, term: termAt(log, candidate) ?? 0 };
}
