/** `bramble voters`: lists the voters, and changes them one at a time. */

import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { successBody } from "#client/reply.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import {
  type FleetVoters,
  fleetVotersSchema,
  inviteVoterPath,
  removeBoardPath,
  removeVoterPath,
  transferPath,
  type VoterStatus,
  votersPath,
} from "#protocol/operations-exchange.ts";
import { chooseSuccessor, explainEvenVoterCount } from "#protocol/voter-removal.ts";
import { type Answer, listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

const askEveryMs = 250;
/** How long to wait for a new voter. A running board normally joins and catches up in about a minute. */
const joinMsMax = 120_000;

export async function showVoters(fleet: FleetConnection, io: CliContext): Promise<void> {
  const json = await fetchVotersFromLeader(fleet);
  const { voters, invited } = json;
  const rows = voters.map(({ node, id, address, role, leader, matchIndex, lag, voterOnly }) => [
    node,
    id,
    address,
    leader ? "leader" : role === "voter" && voterOnly !== undefined ? "voter-only" : role,
    matchIndex === undefined ? "" : String(matchIndex),
    lag === undefined ? "" : String(lag),
  ]);
  const waiting = invited.filter((board) => !voters.some(({ node }) => node === board));
  const heads = ["NODE", "ID", "ADDRESS", "ROLE", "LOG INDEX", "LAG"];
  const all: Partial<Omit<VoterStatus, "role"> & { role: string }>[] = [
    ...voters,
    ...waiting.map((node) => ({ node, role: "invited" })),
  ];
  await io.show({
    text: textTable([heads, ...rows, ...waiting.map((node) => [node, "", "", "invited"])]),
    items: listFacts(
      all,
      "node",
      "id",
      "address",
      "role",
      "leader",
      { voterOnly: ({ voterOnly }) => voterOnly !== undefined },
      "matchIndex",
      "lag",
    ),
    json,
  });
}

/** Invites a board, and resolves once it is a voter. */
export async function addVoter(fleet: FleetConnection, node: string, io: CliContext): Promise<Answer> {
  const { voters } = await fetchVoters(fleet.api);
  await post(fleet.api, inviteVoterPath, { node });
  io.err(`${node} is invited to become a voter\n`);
  // Count only this new voter: other invited boards may be switched off and never join.
  warnOfVoterCount(voters.length + 1, io);
  let shownStage = "";
  const added = await pollUntilFound(io, async () => {
    const voter = (await fetchVotersFromLeader(fleet)).voters.find((each) => each.node === node);
    const stage = voter === undefined ? "" : voter.role;
    if (stage === "learner" && shownStage !== stage) io.err(`${node} is catching up\n`);
    shownStage = stage;
    return voter?.role === "voter" ? voter : undefined;
  });
  if (added === undefined) {
    throw new UsageError(
      `${node} has not become a voter within ${joinMsMax / 1000} s: it will do so once it is reachable; cancel with \`bramble voters remove ${node}\``,
    );
  }
  return { text: `${node} is a voter: ${added.id}\n`, json: { voter: added.id, node }, isOneLine: true };
}

/** Removes a voter, given by board name or voter id. If it is the leader, leadership is transferred first. */
export async function removeVoter(fleet: FleetConnection, reference: string, io: CliContext): Promise<Answer> {
  const before = await fetchVotersFromLeader(fleet);
  const leaving = before.voters.find((voter) => matchesReference(voter, reference) && voter.leader);
  if (leaving !== undefined) {
    const successor = chooseSuccessor(before, leaving);
    if (successor === undefined)
      throw new UsageError(
        `${reference} is the fleet's only voter that can be the leader: add another one first, or end the fleet with \`${resetKeepingData}\` on each board`,
      );
    io.err(`${leaving.node} is the leader: ${successor.node} takes over first\n`);
    await post(leaderApi(fleet, before), transferPath, { voter: successor.id });
  }
  const now = await fetchVotersFromLeader(fleet);
  const removed = await post(leaderApi(fleet, now), removeVoterPath, { voter: reference });
  const remaining = now.voters.filter((voter) => !matchesReference(voter, reference)).length;
  if (remaining < now.voters.length) warnOfVoterCount(remaining, io);
  return { text: `${reference} is no longer a voter\n`, json: removed, isOneLine: true };
}

/** Warns if `count`, the number of voters after a change, is even. */
export function warnOfVoterCount(count: number, io: CliContext): void {
  const why = explainEvenVoterCount(count);
  if (why === undefined) return;
  io.err(`warning: ${why}. Add one more with \`bramble voters add\`, or remove one with \`bramble voters remove\`\n`);
}

/** Removes the board from the voters, if it is one. Resolves with whether it was. */
export async function leaveVoters(fleet: FleetConnection, node: string, io: CliContext): Promise<boolean> {
  const { voters } = await fetchVotersFromLeader(fleet);
  const isVoter = voters.some((voter) => voter.node === node);
  if (isVoter) io.out((await removeVoter(fleet, node, io)).text);
  return isVoter;
}

/**
 * Removes a board from the fleet for good, and first from the voters if it is one. Resolves with a connection to the
 * leader, because `fleet` may lead to the removed board.
 */
export async function removeBoard(
  fleet: FleetConnection,
  node: string,
  io: CliContext,
): Promise<{ readonly fleet: FleetConnection; readonly wasVoter: boolean }> {
  const wasVoter = await leaveVoters(fleet, node, { ...io, out: io.err });
  const api = leaderApi(fleet, await fetchVotersFromLeader(fleet));
  const removed = await post(api, removeBoardPath, { node });
  await io.show({
    text: `${node} is removed from the fleet, which refuses its certificate from now on\n`,
    json: removed,
    isOneLine: true,
  });
  return { fleet: { ...fleet, api }, wasVoter };
}

export async function transferLeadership(fleet: FleetConnection, reference: string): Promise<Answer> {
  const before = await fetchVotersFromLeader(fleet);
  const reply = await post(leaderApi(fleet, before), transferPath, { voter: reference });
  return { text: `${reference} is the leader\n`, json: reply, isOneLine: true };
}

/** Fetches the voters from the leader, which alone tracks their lag. Falls back to the first voter's response. */
async function fetchVotersFromLeader(fleet: FleetConnection): Promise<FleetVoters> {
  const first = await fetchVoters(fleet.api);
  if (first.leaderApi === undefined || first.voters.some(({ matchIndex }) => matchIndex !== undefined)) return first;
  try {
    return await fetchVoters(fleet.at(first.leaderApi));
  } catch (error) {
    if (error instanceof UsageError) return first;
    throw error;
  }
}

export async function fetchVoters(api: ApiTransport): Promise<FleetVoters> {
  return fleetVotersSchema.parse(successBody(await api.request({ method: "GET", path: votersPath })));
}

function leaderApi(fleet: FleetConnection, { leaderApi: server }: FleetVoters): ApiTransport {
  if (server === undefined) throw new UsageError("the fleet has no leader at the moment: try again in a few seconds");
  return fleet.at(server);
}

async function post(api: ApiTransport, path: string, body: unknown): Promise<unknown> {
  return successBody(await api.request({ method: "POST", path, body }));
}

async function pollUntilFound<T>(io: CliContext, look: () => Promise<T | undefined>): Promise<T | undefined> {
  const last = await poll(io, { everyMs: askEveryMs, timeoutMs: joinMsMax }, async (isLate) => {
    const isLast = isLate();
    const found = await ignoreServerErrors(look, isLast);
    return (found !== undefined || isLast) && { found };
  });
  return last.found;
}

/** Runs `look`, and ignores server errors except on the last try: a change of voters may briefly leave no leader. */
async function ignoreServerErrors<T>(look: () => Promise<T | undefined>, isLast: boolean): Promise<T | undefined> {
  try {
    return await look();
  } catch (error) {
    if (error instanceof ApiError && error.code >= 500) {
      if (isLast) throw error;
      return undefined;
    }
    throw new UsageError(`the fleet no longer answers (${messageOf(error)}): see \`bramble voters list\``, {
      cause: error,
    });
  }
}

function matchesReference({ id, node }: VoterStatus, reference: string): boolean {
  return id === reference || node === reference;
}
