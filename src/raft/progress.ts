/** A leader's record of one peer: how much of the log the peer holds, and how much may be sent to it. */
import { assert } from "#lib/assert.ts";
import { type Entry, type Snapshot, totalBytes } from "./message.ts";

interface InFlight {
  readonly lastIndex: number;
  readonly byteCount: number;
}

export interface Progress {
  /** The peer's disk holds our log up to this index. */
  matchIndex: number;
  /** The next entry to send. Always above `matchIndex`. */
  nextIndex: number;
  /** The commit index last sent in an appendEntries. If that message is lost, heartbeats repeat the index. */
  commitIndexSent: number;
  /**
   * `probe`: one message a heartbeat, until it is known where the logs agree. `replicate`: a stream of messages.
   * `snapshot`: no entries while a snapshot is sent.
   */
  state: "probe" | "replicate" | "snapshot";
  /** In `probe`: the message is sent and not yet answered. */
  probeSent: boolean;
  /** In `replicate`: the unanswered messages, oldest first. */
  inFlight: InFlight[];
  /** In `snapshot`: ticks since the snapshot was requested, or since the peer last accepted a part. */
  snapshotTicks: number;
  /** The snapshot transfer; set only in state `snapshot`, once the snapshot has been created. */
  transfer: SnapshotTransfer | undefined;
  /** The peer has answered since the last quorum check. */
  recentlyActive: boolean;
  /** The last heartbeat round that the peer has answered. */
  ackedRound: number;
}

export interface SnapshotTransfer {
  readonly snapshot: Snapshot;
  /** The peer has received the bytes before this offset. */
  offset: number;
  /** The checksum of the snapshot bytes that the peer has received. */
  checksum: number;
  /** Ticks since the last part was sent. */
  unansweredTicks: number;
}

export function createProgress(nextIndex: number): Progress {
  return {
    matchIndex: 0,
    nextIndex,
    commitIndexSent: 0,
    state: "probe",
    probeSent: false,
    inFlight: [],
    snapshotTicks: 0,
    transfer: undefined,
    // A new peer counts as active for one period.
    recentlyActive: true,
    ackedRound: 0,
  };
}

interface FlowLimits {
  readonly inFlightMax: number;
  readonly inFlightBytesMax: number;
}

export function isPaused(progress: Progress, limits: FlowLimits): boolean {
  switch (progress.state) {
    case "probe":
      return progress.probeSent;
    case "replicate":
      return progress.inFlight.length >= limits.inFlightMax || inFlightBytes(progress) >= limits.inFlightBytesMax;
    case "snapshot":
      return true;
  }
}

export function becomeProbe(progress: Progress): void {
  enterState(progress, "probe");
  progress.nextIndex = progress.matchIndex + 1;
}

export function becomeReplicate(progress: Progress): void {
  enterState(progress, "replicate");
  progress.nextIndex = progress.matchIndex + 1;
}

export function becomeSnapshot(progress: Progress): void {
  enterState(progress, "snapshot");
}

function enterState(progress: Progress, state: Progress["state"]): void {
  progress.state = state;
  progress.probeSent = false;
  progress.inFlight = [];
  progress.snapshotTicks = 0;
  progress.transfer = undefined;
}

function inFlightBytes({ inFlight }: Progress): number {
  return inFlight.reduce((bytes, { byteCount }) => bytes + byteCount, 0);
}

/** Records that `entries`, which end at `lastIndex`, and the commit index were sent. */
export function noteSent(progress: Progress, lastIndex: number, entries: readonly Entry[], commitIndex: number): void {
  progress.commitIndexSent = commitIndex;
  if (progress.state === "probe") {
    progress.probeSent = true;
  } else if (entries.length > 0) {
    progress.nextIndex = lastIndex + 1;
    progress.inFlight.push({ lastIndex, byteCount: totalBytes(entries) });
  }
}

/** Records that the peer holds everything up to `matchIndex`. Returns whether that is an advance. */
export function noteAccepted(progress: Progress, matchIndex: number): boolean {
  while ((progress.inFlight[0]?.lastIndex ?? Number.POSITIVE_INFINITY) <= matchIndex) progress.inFlight.shift();
  if (matchIndex <= progress.matchIndex) return false;
  progress.matchIndex = matchIndex;
  progress.nextIndex = Math.max(progress.nextIndex, matchIndex + 1);
  progress.probeSent = false;
  return true;
}

/**
 * Records that the peer's log differs at `previousIndex` and may agree up to `agreeIndex`. Returns false for an
 * outdated answer.
 */
export function noteRejected(progress: Progress, previousIndex: number, agreeIndex: number): boolean {
  // Ignores a late reply, or one from a peer whose disk lost acknowledged entries: resending at once would not help.
  if (previousIndex <= progress.matchIndex) return false;
  if (progress.state === "replicate") {
    becomeProbe(progress);
    return true;
  }
  if (progress.state === "snapshot" || previousIndex !== progress.nextIndex - 1) return false;
  progress.nextIndex = Math.max(Math.min(previousIndex, agreeIndex + 1), progress.matchIndex + 1);
  progress.probeSent = false;
  assert(progress.nextIndex > progress.matchIndex, "nextIndex is above matchIndex");
  return true;
}
