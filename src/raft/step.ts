/** Handles one message. Without I/O: the results stay in `raft` until the driver takes them (see `raft.ts`). */
import { assert, unreachable } from "#lib/assert.ts";
import { commitByMajority } from "./commit.ts";
import {
  handlePreVote,
  handlePreVoteResponse,
  handleRequestVote,
  handleRequestVoteResponse,
  handleTimeoutNow,
} from "./election.ts";
import { handleAppendEntries, handleHeartbeat, handleInstallSnapshot } from "./following.ts";
import type { Message } from "./message.ts";
import { hasRecentLeader, type Raft } from "./raft.ts";
import { noteHeartbeatRound } from "./read-index.ts";
import { handleAppendAccepted, handleAppendRejected, noteAlive } from "./replication.ts";
import { becomeFollower } from "./role.ts";
import { send } from "./send.ts";
import { handleSnapshotWanted } from "./snapshot-transfer.ts";
import { sendTimeoutNow } from "./transfer.ts";

export function step(raft: Raft, message: Message): void {
  if (message.to !== raft.id || message.from === raft.id) return;
  if (message.term < raft.term) {
    replyToOldTerm(raft, message);
    return;
  }
  // Ignore vote requests while the leader is heard, so that a reconnected peer cannot depose it (thesis §4.2.3).
  const mayDisturb = message.type === "preVote" || (message.type === "requestVote" && !message.isHandover);
  if (message.term > raft.term && mayDisturb && hasRecentLeader(raft)) return;
  if (message.term > raft.term && !hasPreVoteTerm(message)) {
    becomeFollower(raft, message.term, undefined);
  }
  dispatchMessage(raft, message);
}

/** Whether the message carries a pre-vote's term, which no peer has entered yet. */
function hasPreVoteTerm(message: Message): boolean {
  return message.type === "preVote" || (message.type === "preVoteResponse" && message.granted);
}

/** Replies with the current term to a deposed leader or a stale pre-vote; ignores other old messages. */
function replyToOldTerm(raft: Raft, message: Message): void {
  switch (message.type) {
    case "appendEntries":
    case "heartbeat":
    case "installSnapshot":
      send(raft, message.from, { type: "heartbeatResponse", round: 0 });
      break;
    case "preVote":
      send(raft, message.from, { type: "preVoteResponse", granted: false });
      break;
  }
}

function dispatchMessage(raft: Raft, message: Message): void {
  assert(message.term === raft.term || hasPreVoteTerm(message), "handlers run in the message's own term");
  switch (message.type) {
    case "preVote":
      handlePreVote(raft, message);
      break;
    case "preVoteResponse":
      handlePreVoteResponse(raft, message);
      break;
    case "requestVote":
      handleRequestVote(raft, message);
      break;
    case "requestVoteResponse":
      handleRequestVoteResponse(raft, message);
      break;
    case "appendEntries":
      handleAppendEntries(raft, message);
      break;
    case "heartbeat":
      handleHeartbeat(raft, message);
      break;
    case "installSnapshot":
      handleInstallSnapshot(raft, message);
      break;
    case "appendAccepted":
      handleAppendAccepted(raft, message);
      commitByMajority(raft);
      sendTimeoutNow(raft, message.from);
      break;
    case "appendRejected":
      handleAppendRejected(raft, message);
      break;
    case "heartbeatResponse":
      noteAlive(raft, message.from);
      noteHeartbeatRound(raft, message);
      sendTimeoutNow(raft, message.from);
      break;
    case "snapshotWanted":
      handleSnapshotWanted(raft, message);
      break;
    case "timeoutNow":
      handleTimeoutNow(raft);
      break;
    default:
      unreachable(message);
  }
}
