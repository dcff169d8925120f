/** Log replication on the leader: sends entries and handles the answers (thesis §3.5, §10.2). */
import { assert } from "#lib/assert.ts";
import { recordConfigurations } from "./configuration.ts";
import { entriesBetween, lastIndex, lastPossibleMatch, replaceFrom, termAt } from "./log.ts";
import { type Entry, type MessageOf, type PeerId, type Snapshot, totalBytes } from "./message.ts";
import { becomeReplicate, becomeSnapshot, isPaused, noteAccepted, noteRejected, noteSent } from "./progress.ts";
import type { Raft } from "./raft.ts";
import { trackPeers } from "./role.ts";
import { send } from "./send.ts";
import { repeatIfUnanswered, reusableSnapshot, startTransfer } from "./snapshot-transfer.ts";

/** Appends entries to the leader's own log. A configuration among them is in effect at once. */
export function appendAsLeader(raft: Raft, entries: readonly Entry[]): void {
  assert(raft.role === "leader", "only a leader appends its own entries");
  replaceFrom(raft.log, entries);
  raft.uncommittedBytes += totalBytes(entries);
  recordConfigurations(raft.configurations, entries);
  if (entries.some((entry) => entry.type === "configuration")) trackPeers(raft);
}

/** Sends each peer its missing entries, as far as flow control allows, and the commit index. */
export function broadcastAppend(raft: Raft): void {
  for (const id of raft.progress.keys()) while (sendAppend(raft, id, "ifNews"));
}

/**
 * Sends the commit index to all peers that have not received it with an entry. This is separate from committing,
 * because callers who waited for the commit often propose more at once, and one message can carry both. Heartbeats
 * repeat the index if a message is lost.
 */
export function broadcastCommit(raft: Raft): void {
  if (raft.role === "leader") broadcastAppend(raft);
}

/** Sends one appendEntries, if flow control and `when` allow it. Returns whether it was sent. */
function sendAppend(raft: Raft, to: PeerId, when: "ifEntries" | "ifNews" | "evenIfEmpty"): boolean {
  const progress = raft.progress.get(to);
  if (progress === undefined || isPaused(progress, raft.tuning)) return false;
  const previousIndex = progress.nextIndex - 1;
  const previousTerm = termAt(raft.log, previousIndex);
  if (previousTerm === undefined) {
    // The entry is no longer in memory, so the peer needs a snapshot. One is made only if the peer is reachable.
    if (!progress.recentlyActive) return false;
    becomeSnapshot(progress);
    const snapshot = reusableSnapshot(raft);
    if (snapshot === undefined) raft.snapshotsWanted.add(to);
    else startTransfer(raft, to, snapshot);
    return false;
  }
  const entries = entriesBetween(raft.log, progress.nextIndex, lastIndex(raft.log), raft.tuning.appendBytesMax);
  const isNews = entries.length > 0 || progress.commitIndexSent < raft.commitIndex;
  if (when === "ifNews" && !isNews) return false;
  if (when === "ifEntries" && entries.length === 0) return false;
  send(raft, to, { type: "appendEntries", previousIndex, previousTerm, entries, commitIndex: raft.commitIndex });
  noteSent(progress, previousIndex + entries.length, entries, raft.commitIndex);
  return true;
}

/** Sends a snapshot that `takeSnapshotRequests` requested. Does nothing if it is no longer needed. */
export function sendSnapshot(raft: Raft, to: PeerId, snapshot: Snapshot): void {
  if (raft.role === "leader") startTransfer(raft, to, snapshot);
}

/** The peer's disk holds our log up to `matchIndex`. The caller then checks whether entries are committed. */
export function handleAppendAccepted(raft: Raft, message: MessageOf<"appendAccepted">): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  const isNews = noteAccepted(progress, message.matchIndex);
  const found = isNews || message.matchIndex === progress.matchIndex;
  // Resumes replication. If the log was compacted further during a snapshot transfer, the peer gets another snapshot.
  if (progress.state === "probe" && found) becomeReplicate(progress);
  else if (progress.state === "snapshot" && isNews) becomeReplicate(progress);
  while (sendAppend(raft, message.from, "ifEntries"));
}

export function handleAppendRejected(raft: Raft, message: MessageOf<"appendRejected">): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  // Skip our entries with a term above `hintTerm`, because they cannot match the peer's log.
  const agreement = lastPossibleMatch(raft.log, message.hintIndex, message.hintTerm);
  if (noteRejected(progress, message.previousIndex, agreement.index)) sendAppend(raft, message.from, "evenIfEmpty");
}

/** The peer answered a heartbeat: sends the next probe, and repeats entries and parts of a snapshot that were lost. */
export function noteAlive(raft: Raft, from: PeerId): void {
  const progress = raft.progress.get(from);
  if (progress === undefined) return;
  progress.recentlyActive = true;
  progress.probeSent = false;
  if (progress.state === "replicate" && isPaused(progress, raft.tuning)) progress.inFlight.shift();
  if (progress.transfer !== undefined) repeatIfUnanswered(raft, from, progress.transfer);
  if (progress.state === "probe" || progress.matchIndex < lastIndex(raft.log)) sendAppend(raft, from, "evenIfEmpty");
}
