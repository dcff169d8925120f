/** Decides whether the dashboard can remove a board. The voters check the removal again. */
import type { FleetVoters } from "#protocol/operations-exchange.ts";
import { chooseSuccessor, explainEvenVoterCount, whyNotRemovable } from "#protocol/voter-removal.ts";

export type RemovalStep =
  /** `voterWarning` is set if the number of voters becomes even. */
  | { readonly type: "remove"; readonly isVoter: boolean; readonly voterWarning?: string | undefined }
  | { readonly type: "refused"; readonly why: string }
  /** Only the leader removes voters, and a page can ask only the voter that serves it. */
  | { readonly type: "askLeader"; readonly leader: string; readonly leaderApi: string }
  /** The leader cannot remove itself. */
  | { readonly type: "handOver"; readonly successor: string };

/** `fleet` is the answer of the voter that serves the page. */
export function planRemovalStep(node: string, fleet: FleetVoters, isOnline: (node: string) => boolean): RemovalStep {
  const { voters, leaderApi } = fleet;
  const leaving = voters.find((voter) => voter.node === node);
  if (leaving === undefined) return { type: "remove", isVoter: false };
  const online = voters.filter((voter) => isOnline(voter.node));
  const why = whyNotRemovable(voters, leaving.id, (id) => online.some((voter) => voter.id === id));
  if (why !== undefined) return { type: "refused", why };
  const leader = voters.find((voter) => voter.leader);
  if (leader === undefined || leaderApi === undefined)
    return { type: "refused", why: "the fleet has no leader at the moment" };
  // Only the leader reports how much of its log the voters have.
  if (voters.every(({ matchIndex }) => matchIndex === undefined))
    return { type: "askLeader", leader: leader.node, leaderApi };
  if (leaving !== leader) {
    const remaining = voters.filter((voter) => voter.node !== node);
    return { type: "remove", isVoter: true, voterWarning: explainEvenVoterCount(remaining.length) };
  }
  const successor = chooseSuccessor({ ...fleet, voters: online }, leaving);
  return successor === undefined
    ? { type: "refused", why: "it is the fleet's only voter that can be the leader: add another one first" }
    : { type: "handOver", successor: successor.node };
}
