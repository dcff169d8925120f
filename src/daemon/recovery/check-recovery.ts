/** Asks the other voters whether the majority is really lost, and whether this voter is the best survivor. */
import { ApiError } from "#api/api-error.ts";
import type { ApiReply } from "#api/exchange.ts";
import type { Board } from "#platform/board/board.ts";
import { standingPath } from "#protocol/operations-exchange.ts";
import { type RecoveryPlan, type VoterLog, voterLogPath, voterLogSchema } from "#protocol/recovery-exchange.ts";
import { lastIndex, lastTerm } from "#raft/log.ts";
import type { Member } from "#replication/ports.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import { type SurveyedVoter, whyNotRecoverable } from "./plan.ts";
import { askVoter, identifyVoter } from "./reach-voter.ts";

/** Longer than an election. */
const leaderMsMax = 4_000;

/** Returns the voters that would lose their vote. Throws `ApiError` (409) if this voter must not recover the fleet. */
export async function checkRecovery(
  board: Board,
  replicated: ReplicatedVoter,
): Promise<Pick<RecoveryPlan, "silent" | "answering">> {
  const { self, members } = replicated;
  const [hasLeader, others] = await Promise.all([
    confirmsRead(replicated),
    Promise.all(members.filter(({ id }) => id !== self).map((member) => surveyVoter(board, member))),
  ]);
  const votes = members.some(({ id, role }) => id === self && role === "voter");
  const own = { node: board.identity.node, votes, answers: true, hasLeader, log: describeLog(replicated) };
  const why = whyNotRecoverable(own, others);
  if (why !== undefined) throw ApiError.fleetConflict(why);
  const names = (some: readonly SurveyedVoter[]) => some.map(({ node }) => node).sort();
  return {
    silent: names(others.filter(({ answers }) => !answers)),
    answering: names(others.filter(({ answers }) => answers)),
  };
}

export function describeLog(replicated: ReplicatedVoter): VoterLog {
  const { log } = replicated.raft;
  return { term: lastTerm(log), index: lastIndex(log), missing: [...(replicated.findMajorityError()?.missing ?? [])] };
}

/** Whether a leader confirms in time that this voter's state is current. */
export function confirmsRead(replicated: ReplicatedVoter): Promise<boolean> {
  return replicated.readBarrier(AbortSignal.timeout(leaderMsMax)).then(
    () => true,
    () => false,
  );
}

async function surveyVoter(board: Board, { id, node, address, role }: Member): Promise<SurveyedVoter> {
  const silent = { node, votes: role === "voter", answers: false, hasLeader: false, log: undefined };
  const found = await identifyVoter(board, address);
  if (found === undefined) return silent;
  // A voter answers the first request only if it has a leader.
  const [standing, log] = await Promise.all([
    askVoter(board, address, { method: "POST", path: standingPath, body: { voterId: board.identity.voterId } }),
    askVoter(board, address, { method: "GET", path: voterLogPath }),
  ]);
  const hasLeader = standing?.status === 200;
  if (found !== id) return { ...silent, hasLeader };
  return { ...silent, answers: true, hasLeader, ...readLogReply(log) };
}

function readLogReply(reply: ApiReply | undefined): Pick<SurveyedVoter, "log" | "logFailure"> {
  if (reply === undefined) return { log: undefined, logFailure: "the request got no answer" };
  if (reply.status !== 200) return { log: undefined, logFailure: `it answered with the status ${reply.status}` };
  const log = voterLogSchema.safeParse(reply.body).data;
  return log === undefined ? { log, logFailure: "its answer cannot be read" } : { log };
}
