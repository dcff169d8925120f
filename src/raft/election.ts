/** Elections in two steps: a pre-vote, which raises no terms, then the vote itself (thesis §3.4, §9.6). */
import { voterIds } from "./configuration.ts";
import { isUpToDate, lastIndex, lastTerm } from "./log.ts";
import type { MessageOf, PeerId } from "./message.ts";
import { countVotes } from "./quorum.ts";
import { hasRecentLeader, peersOf, type Raft, votersOf } from "./raft.ts";
import { appendAsLeader, broadcastAppend } from "./replication.ts";
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from "./role.ts";
import { send } from "./send.ts";

/** The delay between the campaigns of two followers after their leader died: the time of an election on a slow disk. */
const turnTicks = 3;

/**
 * Whether this peer is a voter, or was one before a change that is not known to be committed. In the second case its
 * log may hold entries that the others need to finish that change (thesis §4.2.2). Learners, removed peers and peers
 * without a configuration never campaign.
 */
export function mayCampaign(raft: Raft): boolean {
  if (raft.role === "leader" || raft.pendingSnapshot !== undefined) return false;
  return raft.configurations.some(({ peers }) => voterIds(peers).includes(raft.id));
}

export function campaign(raft: Raft): void {
  becomePreCandidate(raft);
  askForPreVotes(raft);
  tallyVotes(raft);
}

function askForPreVotes(raft: Raft, voters: readonly PeerId[] = votersOf(raft)): void {
  const ballot = { lastIndex: lastIndex(raft.log), lastTerm: lastTerm(raft.log) };
  for (const id of voters) {
    if (id !== raft.id) send(raft, id, { type: "preVote", ...ballot }, raft.term + 1);
  }
}

/**
 * Sends pre-votes from a learner or new peer whose leader is silent, to announce its address; answers are ignored.
 * Another peer's log may already make it a voter, whose vote the next leader needs.
 */
export function seekLeader(raft: Raft): void {
  raft.leader = undefined;
  raft.electionElapsedTicks = 0;
  const peers = peersOf(raft);
  if (peers.length === 0) askForPreVotes(raft, raft.contacts);
  else if (peers.some(({ id }) => id === raft.id)) askForPreVotes(raft);
}

/** Whether this peer may vote for the candidate: it needs a configuration, and the candidate's log must be up to date. */
function mayVoteFor(raft: Raft, message: MessageOf<"preVote"> | MessageOf<"requestVote">): boolean {
  // Refuse without a configuration. New peers are not asked, so this one has lost its disk and may have voted already.
  return peersOf(raft).length > 0 && isUpToDate(raft.log, message.lastIndex, message.lastTerm);
}

export function handlePreVote(raft: Raft, message: MessageOf<"preVote">): void {
  const granted = message.term > raft.term && mayVoteFor(raft, message);
  // A refusal carries our term, so that a peer with an old term catches up instead of asking for ever.
  send(raft, message.from, { type: "preVoteResponse", granted }, granted ? message.term : raft.term);
}

export function handleRequestVote(raft: Raft, message: MessageOf<"requestVote">): void {
  const isFree = raft.vote === undefined && raft.leader === undefined;
  const granted = (isFree || raft.vote === message.from) && mayVoteFor(raft, message);
  if (granted) {
    raft.vote = message.from;
    raft.electionElapsedTicks = 0;
  }
  send(raft, message.from, { type: "requestVoteResponse", granted });
}

export function handlePreVoteResponse(raft: Raft, message: MessageOf<"preVoteResponse">): void {
  if (raft.role !== "preCandidate") return;
  if (message.granted && message.term !== raft.term + 1) return;
  recordVote(raft, message.from, message.granted);
}

export function handleRequestVoteResponse(raft: Raft, message: MessageOf<"requestVoteResponse">): void {
  if (raft.role === "candidate") recordVote(raft, message.from, message.granted);
}

function recordVote(raft: Raft, from: string, granted: boolean): void {
  if (!raft.votes.has(from)) raft.votes.set(from, granted);
  tallyVotes(raft);
}

function tallyVotes(raft: Raft): void {
  switch (countVotes(votersOf(raft), raft.votes)) {
    case "pending":
      return;
    case "lost":
      becomeFollower(raft, raft.term, undefined);
      return;
    case "won":
      if (raft.role === "preCandidate") askForVotes(raft, false);
      else startLeading(raft);
  }
}

/** Handles a leadership transfer to this peer: starts an election at once, without a pre-vote. */
export function handleTimeoutNow(raft: Raft): void {
  if (votersOf(raft).includes(raft.id) && mayCampaign(raft)) askForVotes(raft, true);
}

function askForVotes(raft: Raft, isHandover: boolean): void {
  becomeCandidate(raft);
  for (const id of votersOf(raft)) {
    if (id === raft.id) continue;
    const ballot = { lastIndex: lastIndex(raft.log), lastTerm: lastTerm(raft.log) };
    send(raft, id, { type: "requestVote", ...ballot, isHandover });
  }
  tallyVotes(raft);
}

function startLeading(raft: Raft): void {
  becomeLeader(raft);
  // Append a no-op: entries of earlier terms are committed only together with an entry of the current term.
  appendAsLeader(raft, [{ index: lastIndex(raft.log) + 1, term: raft.term, type: "noop" }]);
  broadcastAppend(raft);
}

/**
 * Starts an election soon if `id` is the leader, whose process the transport reports as ended. If that is wrong, the
 * others grant no pre-vote, and the next heartbeat ends the campaign. All followers get the report at nearly the same
 * time, so they campaign one after another.
 */
export function suspectLeader(raft: Raft, id: PeerId): void {
  if (raft.role !== "follower" || raft.leader !== id || !hasRecentLeader(raft)) return;
  const turn = votersOf(raft)
    .filter((voter) => voter !== id)
    .indexOf(raft.id);
  raft.electionElapsedTicks = raft.tuning.electionTicksMin;
  raft.electionTimeoutTicks = raft.tuning.electionTicksMin + 1 + turnTicks * Math.max(0, turn);
}
