/** Log replication on the follower: accepts the leader's entries, commit index and snapshots. */
import { assert } from "#lib/assert.ts";
import { dropOldConfigurations, recordConfigurations } from "./configuration.ts";
import { entriesBetween, lastIndex, lastPossibleMatch, replaceFrom, resetTo, termAt } from "./log.ts";
import { type Entry, type MessageOf, type PeerId, type Snapshot, totalBytes } from "./message.ts";
import type { Raft } from "./raft.ts";
import { becomeFollower } from "./role.ts";
import { send } from "./send.ts";
import { addSnapshotChunk, isSnapshotComplete } from "./snapshot-assembly.ts";

/** Accepts the sender as the leader of the current term; only a leader sends such messages. */
function followLeader(raft: Raft, from: PeerId): void {
  assert(raft.role !== "leader", "a term has at most one leader");
  if (raft.role !== "follower") becomeFollower(raft, raft.term, from);
  raft.leader = from;
  raft.electionElapsedTicks = 0;
}

export function handleAppendEntries(raft: Raft, message: MessageOf<"appendEntries">): void {
  followLeader(raft, message.from);
  const { previousIndex, previousTerm, entries } = message;
  if (previousIndex < raft.commitIndex) {
    // Accept a late or repeated message unchecked: committed entries match the leader's, and may have left memory.
    send(raft, message.from, { type: "appendAccepted", matchIndex: raft.commitIndex });
    return;
  }
  if (termAt(raft.log, previousIndex) !== previousTerm) {
    const hint = lastPossibleMatch(raft.log, previousIndex, previousTerm);
    send(raft, message.from, {
      type: "appendRejected",
      previousIndex,
      hintIndex: hint.index,
      hintTerm: hint.term,
    });
    return;
  }
  // Entries are replaced only from the first difference on, so that a repeated message does not remove later entries.
  const differenceAt = entries.findIndex((entry) => termAt(raft.log, entry.index) !== entry.term);
  if (differenceAt >= 0) replaceTail(raft, entries.slice(differenceAt));
  const matchIndex = previousIndex + entries.length;
  const committed = Math.min(message.commitIndex, matchIndex);
  const isCommitOnly = entries.length === 0 && committed > raft.commitIndex;
  advanceCommit(raft, committed);
  // A message that only raises the commit index needs no reply. If an earlier reply was lost, the leader asks again.
  if (isCommitOnly) return;
  send(raft, message.from, { type: "appendAccepted", matchIndex });
}

function replaceTail(raft: Raft, entries: readonly Entry[]): void {
  assert((entries[0]?.index ?? 0) > raft.commitIndex, "a committed entry is never replaced");
  replaceFrom(raft.log, entries);
  recordConfigurations(raft.configurations, entries);
}

export function handleHeartbeat(raft: Raft, message: MessageOf<"heartbeat">): void {
  followLeader(raft, message.from);
  // The leader's commit index is beyond our log only if our disk has lost acknowledged entries.
  if (message.commitIndex <= lastIndex(raft.log)) advanceCommit(raft, message.commitIndex);
  send(raft, message.from, { type: "heartbeatResponse", round: message.round });
}

export function handleInstallSnapshot(raft: Raft, message: MessageOf<"installSnapshot">): void {
  followLeader(raft, message.from);
  const { index, term, peers } = message.snapshot;
  // One snapshot is installed at a time; the leader repeats unanswered parts.
  if (raft.pendingSnapshot !== undefined) return;
  if (index > raft.commitIndex && termAt(raft.log, index) === term) advanceCommit(raft, index);
  if (index > raft.commitIndex) {
    const assembly = addSnapshotChunk(raft.assembly, message);
    raft.assembly = assembly;
    if (assembly.index !== index || !isSnapshotComplete(assembly)) {
      send(raft, message.from, { type: "snapshotWanted", index: assembly.index, offset: assembly.receivedBytes });
      return;
    }
    installSnapshot(raft, { index, term, peers, data: assembly.bytes });
  }
  send(raft, message.from, { type: "appendAccepted", matchIndex: raft.commitIndex });
}

/** Replaces the whole log by the snapshot, which the driver then writes to disk. */
function installSnapshot(raft: Raft, snapshot: Snapshot): void {
  const { index, peers } = snapshot;
  resetTo(raft.log, snapshot);
  raft.configurations.splice(0, raft.configurations.length, { index, peers });
  raft.commitIndex = index;
  raft.assembly = undefined;
  raft.pendingSnapshot = snapshot;
}

/** Raises the commit index; never lowers it. */
export function advanceCommit(raft: Raft, index: number): void {
  if (index <= raft.commitIndex) return;
  assert(index <= lastIndex(raft.log), "only what the log holds is committed");
  if (raft.role === "leader") {
    raft.uncommittedBytes -= totalBytes(entriesBetween(raft.log, raft.commitIndex + 1, index));
  }
  raft.commitIndex = index;
  // Drops a partly received snapshot once the log is committed up to its index.
  if (raft.assembly !== undefined && raft.assembly.index <= index) raft.assembly = undefined;
  dropOldConfigurations(raft.configurations, index);
}
