/** All tuning of a voter. The defaults suit boards with SD cards on one network. */

import { lifetimes } from "#lib/lifetimes.ts";
import { defaultRaftTuning, type RaftTuning } from "#raft/raft.ts";
import { defaultSegmentLogTuning, type SegmentLogTuning } from "./log/segment-supply.ts";

export interface ReplicationTuning {
  readonly tickMs: number;
  readonly raft: RaftTuning;
  readonly log: SegmentLogTuning;
  /** A silent voter that may stall is probed after this time, which must be between a heartbeat and an election timeout. */
  readonly probeAfterTicks: number;
  /** The longest silence that counts as a stall. Calls should outlast it and an election. */
  readonly stallTicksMax: number;
  /** Timeout of a call, with or without a leader. */
  readonly callTimeoutTicks: number;
  /** Interval at which an unanswered request is sent again. */
  readonly callRepeatTicks: number;
  /** Maximum number of this voter's proposals without an outcome; more are refused. */
  readonly proposalsMax: number;
  /** The leader accepts no proposals while this many entries are uncommitted. */
  readonly uncommittedEntriesMax: number;
  /** Recent entries that stay in memory for peers that are slightly behind. */
  readonly windowEntriesMax: number;
  readonly windowBytesMax: number;
  /**
   * A checkpoint is made after this many entries, after this many bytes of log before compression, or once this many
   * UTF-16 units of values are in memory only. It should be rare, because a version that appears and disappears between
   * two checkpoints is never written; but not too rare, because a start loads the log since then, and a checkpoint is
   * one batch in memory.
   */
  readonly checkpointEntries: number;
  readonly checkpointBytes: number;
  readonly checkpointOverlaySize: number;
  /** After this many ticks without a write, a checkpoint frees the overlay if it has at least `restOverlaySize`. */
  readonly restAfterTicks: number;
  readonly restOverlaySize: number;
  /**
   * How many entries before the checkpoint stay on disk, so that a restarted leader can send them instead of a
   * snapshot. Fewer stay if they do not fit into the window in memory.
   */
  readonly retainedEntries: number;
  /** With less free disk space a voter refuses writes, makes no checkpoints and hands leadership over. */
  readonly diskReserveBytes: number;
  /** Interval between checks of the free space, while the voter writes or is short of space. */
  readonly diskCheckTicks: number;
  /** After this long without a write, one small write marks the log's end as durable. */
  readonly markAfterTicks: number;
  /** A learner becomes a voter once it is this close to the end of the log. */
  readonly promotionLagEntries: number;
  /**
   * The history that watches can resume from: its number of revisions and its maximum age; the stricter limit applies.
   */
  readonly historyRevisions: number;
  readonly historyAgeMs: number;
  /** Interval, in entries, at which voters compare the digests of their states. */
  readonly stateReportEntries: number;
}

export const defaultReplicationTuning: ReplicationTuning = {
  tickMs: 100,
  raft: defaultRaftTuning,
  log: defaultSegmentLogTuning,
  probeAfterTicks: 5,
  stallTicksMax: 70,
  callTimeoutTicks: 100,
  callRepeatTicks: 5,
  proposalsMax: 2048,
  uncommittedEntriesMax: 4096,
  windowEntriesMax: 4096,
  windowBytesMax: 4 * 1024 * 1024,
  checkpointEntries: lifetimes.raftLog.entriesMax,
  checkpointBytes: lifetimes.raftLog.totalBytes,
  checkpointOverlaySize: 16 * 1024 * 1024,
  restAfterTicks: 600,
  restOverlaySize: 1024 * 1024,
  retainedEntries: 1_000,
  diskReserveBytes: 32 * 1024 * 1024,
  diskCheckTicks: 10,
  markAfterTicks: 50,
  promotionLagEntries: 64,
  historyRevisions: lifetimes.storeHistory.revisionsMax,
  historyAgeMs: lifetimes.storeHistory.ageMs,
  stateReportEntries: 256,
};
