/**
 * The state of one Raft peer, without clock, socket or disk.
 *
 * The driver calls `step`, `tick`, `propose`, `proposeConfiguration` and `requestRead`. After each call it carries out
 * the results:
 *
 * 1. `takeUrgent`: messages that do not depend on this peer's disk; send them at once.
 * 2. `takeReady`: persist the hard state, then the entries or the snapshot, in one synchronous write; only then send
 *    its messages and call `persisted`. During a write `takeReady` returns nothing.
 * 3. `takeCommitted`: apply these entries, in order.
 * 4. `takeReads` and `takeSnapshotRequests`: answer readers, make snapshots.
 *
 * Shortly after a leader's commit index has risen, call `broadcastCommit`.
 */
import type { Random } from "#lib/random.ts";
import { type ConfigurationHistory, latestConfiguration, voterIds } from "./configuration.ts";
import { createLog, entriesBetween, lastIndex, type RaftLog } from "./log.ts";
import type { Entry, EntryPosition, HardState, Message, Peer, PeerId, Snapshot } from "./message.ts";
import type { Progress } from "./progress.ts";
import type { SnapshotAssembly } from "./snapshot-assembly.ts";

export interface RaftTuning {
  /** After this long without its leader a follower may vote; after this long without a majority a leader steps down. */
  readonly electionTicksMin: number;
  /** A follower campaigns after a random time from `electionTicksMin` up to this, exclusive. */
  readonly electionTicksMax: number;
  readonly heartbeatTicks: number;
  /** Maximum size of one appendEntries, unless a single entry is larger, and of one part of a snapshot. */
  readonly appendBytesMax: number;
  /** Limits the unanswered appendEntries to one peer, in number and in size; the last one may exceed the size. */
  readonly inFlightMax: number;
  readonly inFlightBytesMax: number;
  /** The leader accepts no proposals while its uncommitted entries have this size. */
  readonly uncommittedBytesMax: number;
  /** A snapshot is dropped if the peer accepts no part of it for this long; the peer gets a newer one later. */
  readonly snapshotTicksMax: number;
}

/** The default tuning, for ticks of 100 ms. */
export const defaultRaftTuning: RaftTuning = {
  electionTicksMin: 10,
  // A spread of four ticks is enough: votes split only if two peers campaign within one round trip.
  electionTicksMax: 14,
  heartbeatTicks: 3,
  appendBytesMax: 256 * 1024,
  inFlightMax: 16,
  inFlightBytesMax: 2 * 1024 * 1024,
  uncommittedBytesMax: 16 * 1024 * 1024,
  snapshotTicksMax: 600,
};

export interface PendingRead {
  readonly id: string;
  /** The commit index at the time of the request; -1 until an entry of our term is committed. */
  index: number;
  /** The heartbeat round that a majority must answer. */
  round: number;
}

export interface ReadReady {
  readonly id: string;
  /** The read may be served once this index is applied. */
  readonly index: number;
}

/** A transfer of leadership to another voter (thesis §3.10). */
export interface Handover {
  readonly to: PeerId;
  elapsedTicks: number;
}

export type Role = "follower" | "preCandidate" | "candidate" | "leader";

export interface Raft {
  readonly id: PeerId;
  readonly tuning: RaftTuning;
  readonly random: Random;
  /** Voters to contact at first, for a new peer whose log has no configuration yet. */
  readonly contacts: readonly PeerId[];

  term: number;
  vote: PeerId | undefined;
  role: Role;
  leader: PeerId | undefined;

  readonly log: RaftLog;
  commitIndex: number;
  /** The last entry returned by `takeCommitted`. Never above `commitIndex`, nor above the entries on disk. */
  appliedIndex: number;
  readonly configurations: ConfigurationHistory;

  electionElapsedTicks: number;
  heartbeatElapsedTicks: number;
  electionTimeoutTicks: number;
  /** Silent peers that the driver expects back. Their silence starts no election and makes no leader step down. */
  readonly stalledPeers: Set<PeerId>;
  readonly votes: Map<PeerId, boolean>;
  /** The progress of every other peer; empty unless this peer is the leader. */
  readonly progress: Map<PeerId, Progress>;
  heartbeatRound: number;
  pendingReads: PendingRead[];
  /** On a leader: the transfer in progress. Proposals are refused meanwhile. */
  handover: Handover | undefined;
  /** On a leader: size of the entries after the commit index. */
  uncommittedBytes: number;

  /** The hard state on disk. */
  durable: HardState;
  persisting: boolean;
  /** A snapshot of which only a part has been received. */
  assembly: SnapshotAssembly | undefined;
  /** A complete snapshot that is not yet on disk. */
  pendingSnapshot: Snapshot | undefined;
  /** Messages that must wait until this peer's disk is written. */
  outbox: Message[];
  /** Messages that may be sent without waiting for the disk write. */
  urgent: Message[];
  reads: ReadReady[];
  readonly snapshotsWanted: Set<PeerId>;
}

/** The content of the disk at the start. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The entry before the first of `entries`. */
  readonly base: EntryPosition;
  readonly entries: readonly Entry[];
  /** The last entry that the state machine has applied, and that therefore is committed; at or after `base.index`. */
  readonly appliedIndex: number;
  /** The configuration at `appliedIndex`; empty for a new peer that no leader has contacted yet. */
  readonly peers: readonly Peer[];
}

export function createRaft(
  id: PeerId,
  random: Random,
  tuning: RaftTuning,
  restored: RestoredState,
  contacts: readonly PeerId[] = [],
): Raft {
  const configurations: ConfigurationHistory = [{ index: restored.appliedIndex, peers: restored.peers }];
  for (const entry of restored.entries) {
    if (entry.type === "configuration" && entry.index > restored.appliedIndex) {
      configurations.push({ index: entry.index, peers: entry.peers });
    }
  }
  return {
    id,
    tuning,
    random,
    contacts,
    term: restored.hardState.term,
    vote: restored.hardState.vote,
    role: "follower",
    leader: undefined,
    log: createLog(restored.base, restored.entries),
    commitIndex: restored.appliedIndex,
    appliedIndex: restored.appliedIndex,
    configurations,
    electionElapsedTicks: 0,
    heartbeatElapsedTicks: 0,
    electionTimeoutTicks: drawElectionTimeout(random, tuning),
    stalledPeers: new Set(),
    votes: new Map(),
    progress: new Map(),
    heartbeatRound: 0,
    pendingReads: [],
    handover: undefined,
    uncommittedBytes: 0,
    durable: restored.hardState,
    persisting: false,
    assembly: undefined,
    pendingSnapshot: undefined,
    outbox: [],
    urgent: [],
    reads: [],
    snapshotsWanted: new Set(),
  };
}

export function drawElectionTimeout(random: Random, tuning: RaftTuning): number {
  return tuning.electionTicksMin + random.below(tuning.electionTicksMax - tuning.electionTicksMin);
}

/** The configuration in effect, committed or not. */
export function peersOf(raft: Raft): readonly Peer[] {
  return latestConfiguration(raft.configurations).peers;
}

export function votersOf(raft: Raft): PeerId[] {
  return voterIds(peersOf(raft));
}

export function uncommittedEntries(raft: Raft): Entry[] {
  return entriesBetween(raft.log, raft.commitIndex + 1, lastIndex(raft.log));
}

/** Whether the leader was heard so recently that this peer ignores other candidates (thesis §4.2.3). */
export function hasRecentLeader(raft: Raft): boolean {
  return raft.leader !== undefined && raft.electionElapsedTicks < raft.tuning.electionTicksMin;
}
