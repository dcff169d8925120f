/** Returns the pending work for the driver; `raft.ts` gives the order in which to do it. */
import { assert } from "#lib/assert.ts";
import { commitByMajority } from "./commit.ts";
import { compactTo, entriesBetween, lastIndex, termAt } from "./log.ts";
import type { Entry, EntryPosition, HardState, Message, PeerId, Snapshot } from "./message.ts";
import type { Raft, ReadReady } from "./raft.ts";

export interface Ready {
  readonly hardState: HardState;
  /** Whether there is anything to write. An idle fleet writes nothing. */
  readonly mustPersist: boolean;
  /** Replaces the state and the whole log, before `entries` are written. */
  readonly snapshot: Snapshot | undefined;
  /** The entry before the first of `entries`; without entries, the last one on disk. */
  readonly previous: EntryPosition;
  /** The entries to write. They replace the log from the first one's index on. */
  readonly entries: readonly Entry[];
  /** The messages to send once the hard state, the snapshot and the entries are on disk. */
  readonly messages: readonly Message[];
}

/** Messages to send at once. Returns none until the current term is on disk. */
export function takeUrgent(raft: Raft): Message[] {
  if (raft.urgent.length === 0 || isHardStateNew(raft)) return [];
  const messages = raft.urgent;
  raft.urgent = [];
  return messages;
}

/** The data to persist, and the messages to send afterwards. Undefined if there are none, or during a write. */
export function takeReady(raft: Raft): Ready | undefined {
  if (raft.persisting) return undefined;
  const entries = entriesBetween(raft.log, raft.log.stableIndex + 1, lastIndex(raft.log));
  const snapshot = raft.pendingSnapshot;
  const mustPersist = entries.length > 0 || snapshot !== undefined || isHardStateNew(raft);
  if (!mustPersist && raft.outbox.length === 0) return undefined;
  raft.persisting = true;
  const previousIndex = raft.log.stableIndex;
  const previous = { index: previousIndex, term: termAt(raft.log, previousIndex) ?? 0 };
  raft.log.persistingIndex = lastIndex(raft.log);
  const messages = raft.outbox;
  raft.outbox = [];
  return { hardState: { term: raft.term, vote: raft.vote }, mustPersist, snapshot, previous, entries, messages };
}

/** Call this once `ready` is durable and its messages are sent. */
export function markPersisted(raft: Raft, ready: Ready): void {
  assert(raft.persisting, "one write at a time");
  raft.persisting = false;
  raft.durable = ready.hardState;
  // This index is below the last written entry if a new leader replaced entries during the write.
  raft.log.stableIndex = raft.log.persistingIndex;
  if (ready.snapshot !== undefined) {
    raft.appliedIndex = ready.snapshot.index;
    raft.pendingSnapshot = undefined;
  }
  commitByMajority(raft);
}

/** Committed entries that are on disk, to be applied in order. Each is returned once. */
export function takeCommitted(raft: Raft): Entry[] {
  const to = Math.min(raft.commitIndex, raft.log.stableIndex);
  if (raft.pendingSnapshot !== undefined || to <= raft.appliedIndex) return [];
  const entries = entriesBetween(raft.log, raft.appliedIndex + 1, to);
  raft.appliedIndex = to;
  return entries;
}

export function takeReads(raft: Raft): ReadReady[] {
  const reads = raft.reads;
  raft.reads = [];
  return reads;
}

/** Peers for which `sendSnapshot` is to be called with a snapshot of the applied state. */
export function takeSnapshotRequests(raft: Raft): PeerId[] {
  const peers = [...raft.snapshotsWanted];
  raft.snapshotsWanted.clear();
  return peers;
}

/** Removes applied entries up to `index` from memory. A peer that still needs them gets a snapshot. */
export function compactLog(raft: Raft, index: number): void {
  assert(index <= raft.appliedIndex, "only applied entries are removed from memory");
  compactTo(raft.log, index);
}

function isHardStateNew(raft: Raft): boolean {
  return raft.term !== raft.durable.term || raft.vote !== raft.durable.vote;
}
