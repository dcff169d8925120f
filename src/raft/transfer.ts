/** Transfers leadership to another voter without waiting for an election timeout (thesis §3.10). */
import { lastIndex } from "./log.ts";
import type { PeerId } from "./message.ts";
import { type Raft, votersOf } from "./raft.ts";
import { send } from "./send.ts";

export type TransferOutcome =
  | { readonly kind: "started" }
  | { readonly kind: "notLeader" }
  /** `to` is the leader itself, a learner, or not a peer. */
  | { readonly kind: "notAnotherVoter" }
  /** Another transfer is in progress. */
  | { readonly kind: "handingOver" };

/**
 * Stops accepting proposals, and lets `to` campaign once it holds the whole log. After an election timeout the transfer
 * is cancelled and this leader continues. Repeating the call changes nothing.
 */
export function transferLeadership(raft: Raft, to: PeerId): TransferOutcome {
  if (raft.role !== "leader") return { kind: "notLeader" };
  if (to === raft.id || !votersOf(raft).includes(to)) return { kind: "notAnotherVoter" };
  if (raft.handover !== undefined && raft.handover.to !== to) return { kind: "handingOver" };
  raft.handover ??= { to, elapsedTicks: 0 };
  sendTimeoutNow(raft, to);
  return { kind: "started" };
}

/**
 * Tells the successor to campaign; called for each of its answers, because the message may be lost. Repeating is
 * harmless.
 */
export function sendTimeoutNow(raft: Raft, from: PeerId): void {
  if (raft.handover?.to !== from) return;
  // The successor needs the whole log first, or it would lose the election.
  if (raft.progress.get(from)?.matchIndex === lastIndex(raft.log)) send(raft, from, { type: "timeoutNow" });
}

/** Lets the voter with the longest log campaign at once. For a leader that has removed itself. */
export function sendTimeoutNowToBest(raft: Raft): void {
  const matchIndex = (id: PeerId) => raft.progress.get(id)?.matchIndex ?? 0;
  const [best] = votersOf(raft).toSorted((a, b) => matchIndex(b) - matchIndex(a));
  if (best !== undefined) send(raft, best, { type: "timeoutNow" });
}

export function tickHandover(raft: Raft): void {
  const { handover } = raft;
  if (handover === undefined) return;
  handover.elapsedTicks += 1;
  if (handover.elapsedTicks >= raft.tuning.electionTicksMin) raft.handover = undefined;
}
