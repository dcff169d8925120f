/** Commits entries on the leader, and ends the leadership of one that has been removed. */
import { latestConfiguration } from "./configuration.ts";
import { advanceCommit } from "./following.ts";
import { termAt } from "./log.ts";
import { quorumValue } from "./quorum.ts";
import { type Raft, votersOf } from "./raft.ts";
import { startWaitingReads } from "./read-index.ts";
import { broadcastAppend } from "./replication.ts";
import { becomeFollower } from "./role.ts";
import { sendTimeoutNowToBest } from "./transfer.ts";

/**
 * Commits entries that the disks of a majority hold. Only entries of the current term are committed by counting;
 * earlier entries are committed with them (thesis §3.6.2, figure 3.7).
 */
export function commitByMajority(raft: Raft): void {
  if (raft.role !== "leader") return;
  const index = quorumValue(votersOf(raft), (id) =>
    // A leader counts its own copy only once it is on disk.
    id === raft.id ? raft.log.stableIndex : (raft.progress.get(id)?.matchIndex ?? 0),
  );
  if (index <= raft.commitIndex || termAt(raft.log, index) !== raft.term) return;
  advanceCommit(raft, index);
  startWaitingReads(raft);
  if (!isRemoved(raft)) return;
  broadcastAppend(raft);
  sendTimeoutNowToBest(raft);
  becomeFollower(raft, raft.term, undefined);
}

/**
 * A removed leader keeps leading, without a vote, until the configuration that removed it is committed (thesis §4.2.2).
 */
function isRemoved(raft: Raft): boolean {
  return latestConfiguration(raft.configurations).index <= raft.commitIndex && !votersOf(raft).includes(raft.id);
}
