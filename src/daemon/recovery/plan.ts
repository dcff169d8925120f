/** Decides whether a voter may recover its fleet, and which of two versions of a fleet goes on. Pure. */
import type { Rival, VoterLog } from "#protocol/recovery-exchange.ts";

type LogEnd = Pick<VoterLog, "term" | "index">;

/** What a survivor has found out about a member, or about itself. */
export interface SurveyedVoter {
  readonly node: string;
  /** False for a learner. */
  readonly votes: boolean;
  readonly answers: boolean;
  /** Whether a majority has just confirmed a read on its machine. That may be the majority of a recovered fleet. */
  readonly hasLeader: boolean;
  /** Undefined if it does not answer, or has a `logFailure`. */
  readonly log: LogEnd | undefined;
  /** Why the request for its log has failed, although the voter runs. */
  readonly logFailure?: string | undefined;
}

/** Returns the reason why `own` must not recover the fleet; undefined if it may. */
export function whyNotRecoverable(own: SurveyedVoter, others: readonly SurveyedVoter[]): string | undefined {
  const voting = [own, ...others].filter(({ votes }) => votes);
  const answering = voting.filter(({ answers }) => answers).map(({ node }) => node);
  const majority = `a majority of the voters answers (${answering.toSorted().join(", ")}), so nothing was changed`;
  if (own.hasLeader) return `${majority}: remove a lost voter with \`bramble voters remove NAME\``;
  const working = others.find(({ hasLeader }) => hasLeader);
  if (working !== undefined) {
    return `the fleet still has a leader, as ${working.node} confirms, so nothing was changed: see \`bramble voters list\` there`;
  }
  if (2 * answering.length > voting.length) {
    return `${majority}: they elect a leader once they reach each other's control brokers; see \`bramble doctor\` on each`;
  }
  const unknown = others.find(({ logFailure }) => logFailure !== undefined);
  if (unknown !== undefined) {
    return `${unknown.node} has survived too, but did not tell whether it has later changes than ${own.node} (${unknown.logFailure}), so nothing was changed: try again, see \`bramble doctor\` on ${unknown.node}, or stop Bramble there to go on without its changes`;
  }
  const [newest] = others.toSorted((one, other) => compareLogs(other.log, one.log));
  if (newest === undefined || compareLogs(newest.log, own.log) <= 0) return undefined;
  return `${newest.node} has survived too, and has later changes than ${own.node}: run \`bramble voters recover\` there, or stop Bramble there to go on without these changes`;
}

/** Orders logs as an election does (thesis §3.6.1). The log of a lost voter comes last. */
function compareLogs(one: LogEnd | undefined, other: LogEnd | undefined): number {
  return (one?.term ?? 0) - (other?.term ?? 0) || (one?.index ?? 0) - (other?.index ?? 0);
}

/**
 * Whether `one` goes on, and `other` ends. A recovery raises the revision by more than a fleet reaches otherwise, so
 * the recovered fleet outranks the former one. Of two recovered fleets, the one with more changes goes on. A restore
 * raises it further still, so a restored fleet outranks one that was recovered after its snapshot.
 */
export function outranks(one: Rival, other: Rival): boolean {
  if (one.revision !== other.revision) return one.revision > other.revision;
  return listIds(one) > listIds(other);
}

function listIds({ voters }: Rival): string {
  return voters
    .map(({ id }) => id)
    .sort()
    .join();
}
