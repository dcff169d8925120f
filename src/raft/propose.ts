/** Proposals on the leader: new commands and new configurations. */
import { latestConfiguration, majoritiesOverlap } from "./configuration.ts";
import { lastIndex } from "./log.ts";
import type { Entry, Peer } from "./message.ts";
import { peersOf, type Raft } from "./raft.ts";
import { hasCommittedOwnTerm } from "./read-index.ts";
import { appendAsLeader, broadcastAppend } from "./replication.ts";

export type ProposalOutcome =
  | { readonly kind: "appended"; readonly firstIndex: number; readonly term: number }
  | { readonly kind: "notLeader" }
  /** Leadership is being handed over: ask the new leader, or ask again if the handover fails. */
  | { readonly kind: "handingOver" };

/** Appends one entry for each of `commands`, in order, as one group. */
export function propose(raft: Raft, commands: readonly Uint8Array[]): ProposalOutcome {
  if (raft.role !== "leader") return { kind: "notLeader" };
  if (raft.handover !== undefined) return { kind: "handingOver" };
  const firstIndex = lastIndex(raft.log) + 1;
  const entries = commands.map(
    (data, offset): Entry => ({ index: firstIndex + offset, term: raft.term, type: "command", data }),
  );
  appendEntries(raft, entries);
  return { kind: "appended", firstIndex, term: raft.term };
}

export type ConfigurationOutcome =
  | ProposalOutcome
  /** No entry of this term is committed yet, or another change is in progress: ask again after the next commit. */
  | { readonly kind: "tooEarly" }
  /** The change would add or remove more than one voter, or leave none. */
  | { readonly kind: "unsafe" };

/**
 * Replaces the configuration by one whose majorities overlap with the current ones (thesis §4.1). This needs a
 * committed entry of the leader's own term; else two leaders could each change a configuration that the other has not
 * seen (Ongaro's correction of 2015).
 */
export function proposeConfiguration(raft: Raft, peers: readonly Peer[]): ConfigurationOutcome {
  if (raft.role !== "leader") return { kind: "notLeader" };
  if (raft.handover !== undefined) return { kind: "handingOver" };
  const isPending = latestConfiguration(raft.configurations).index > raft.commitIndex;
  if (isPending || !hasCommittedOwnTerm(raft)) return { kind: "tooEarly" };
  if (!majoritiesOverlap(peersOf(raft), peers)) return { kind: "unsafe" };
  const firstIndex = lastIndex(raft.log) + 1;
  appendEntries(raft, [{ index: firstIndex, term: raft.term, type: "configuration", peers }]);
  return { kind: "appended", firstIndex, term: raft.term };
}

function appendEntries(raft: Raft, entries: readonly Entry[]): void {
  appendAsLeader(raft, entries);
  broadcastAppend(raft);
}
