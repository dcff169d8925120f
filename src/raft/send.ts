/** Queues messages: those that depend on this peer's disk wait until it is written, the others are sent at once. */
import type { Message, MessageBody, PeerId } from "./message.ts";
import type { Raft } from "./raft.ts";

/** Queues a message in the current term, or in the one given. */
export function send(raft: Raft, to: PeerId, body: MessageBody, term = raft.term): void {
  const message: Message = { from: raft.id, to, term, ...body };
  (isUrgent(message) ? raft.urgent : raft.outbox).push(message);
}

/**
 * Whether a message may be sent before the disk write ends. Pre-votes are not binding. A leader needs only its term on
 * disk: it replicates entries while writing them, and counts its own copy afterwards (thesis §10.2.1).
 */
function isUrgent(message: Message): boolean {
  switch (message.type) {
    case "preVote":
    case "preVoteResponse":
    case "appendEntries":
    case "heartbeat":
    case "heartbeatResponse":
    case "installSnapshot":
    case "snapshotWanted":
    case "timeoutNow":
      return true;
    case "requestVote":
    case "requestVoteResponse":
    case "appendAccepted":
    case "appendRejected":
      return false;
  }
}
