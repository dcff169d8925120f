/** Operations on voters: list, invite and remove them, and transfer leadership. */

import type { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { hostOf } from "#lib/endpoint.ts";
import { OperationalError, UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { type FleetVoters, invitationSchema, voterReferenceSchema } from "#protocol/operations-exchange.ts";
import { whyNotRemovable } from "#protocol/voter-removal.ts";
import {
  type Member,
  NoLeaderError,
  type ReplicatedStore,
  type VoterId,
  type VoterOperations,
} from "#replication/ports.ts";
import { readVoterOnly } from "../joining/read-voter-only.ts";
import { invitationKey, invitationPrefix } from "../joining/voter-invitation.ts";
import { objectKey } from "../storage/object-key.ts";

export interface VoterOperationsOptions {
  readonly store: ReplicatedStore & VoterOperations;
  readonly fleet: string;
  readonly apiPort: number;
  /**
   * Records on a board's Node whether the board is invited to become a voter. This only informs the board. The actual
   * permission is stored outside the API.
   */
  readonly tellInvited: (node: string, isInvited: boolean) => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** How long a new leader may need to hear from all voters; longer than the heartbeat interval. */
const hearingMsMax = 2_000;

const subject = { group: "", plural: "voters" };

export async function listVoters({ store, fleet, apiPort }: VoterOperationsOptions): Promise<FleetVoters> {
  await store.readBarrier();
  const { leadership, progress } = store;
  const leader = findLeader(store);
  const invitations = await store.reader.range({ prefix: invitationPrefix });
  const voters = store.members.map(async (member) => {
    const matchIndex = progress?.matchIndex.get(member.id);
    const known = matchIndex === undefined ? {} : { matchIndex, lag: (progress?.lastIndex ?? 0) - matchIndex };
    const { version } = (await readVoterOnly(store.reader, member)) ?? {};
    const only = version === undefined ? {} : { voterOnly: { version } };
    return { ...member, leader: member.id === leader?.id, ...known, ...only };
  });
  return {
    fleet,
    term: leadership.term,
    ...(leader === undefined ? {} : { leaderApi: apiAddress(leader, apiPort) }),
    voters: (await Promise.all(voters)).sort((one, other) => (one.id < other.id ? -1 : 1)),
    invited: invitations.items.map(({ key }) => key.slice(invitationPrefix.length)),
  };
}

/** Invites a board to become a voter. An offline board gets the invitation when it reconnects. */
export async function inviteVoter(
  { store, log, tellInvited }: VoterOperationsOptions,
  body: unknown,
): Promise<{ node: string }> {
  const { node } = parseRequest(invitationSchema, body);
  await store.readBarrier();
  if (store.members.some((member) => member.node === node)) {
    throw ApiError.conflict(subject, node, "it is already a voter");
  }
  if ((await store.reader.get(objectKey(nodeResource, { name: node }))) === undefined) {
    throw ApiError.notFound(nodeResource, node);
  }
  await store.transact({ compares: [], mutations: [{ type: "put", key: invitationKey(node), value: "{}" }] });
  await tellInvited(node, true);
  log.info("a board was invited to become a voter", { node });
  return { node };
}

/** Removes a voter. Must run on the leader, which cannot remove itself. Throws `ApiError`. */
export async function removeVoter(options: VoterOperationsOptions, body: unknown): Promise<{ voter: string }> {
  const { store, log } = options;
  const reference = parseRequest(voterReferenceSchema, body).voter;
  await requireLeader(options);
  const leaving = findMembersByName(store.members, reference);
  const [first] = leaving;
  if (first === undefined) return withdrawInvitation(options, reference);
  if (leaving.some(({ id }) => id === findLeader(store)?.id)) {
    throw ApiError.conflict(
      subject,
      reference,
      "it is the leader: make another voter the leader with `bramble voters transfer` first",
    );
  }
  for (const { id } of leaving) {
    const why = await waitUntilRemovable(options, id);
    if (why !== undefined) throw ApiError.conflict(subject, reference, why);
    await store.removeMember(id);
    log.info("a voter was removed", { voter: id });
  }
  return { voter: first.id };
}

/** Waits briefly for a new leader to hear from the other voters. Returns the reason if removal is still unsafe. */
async function waitUntilRemovable({ store, clock }: VoterOperationsOptions, id: VoterId): Promise<string | undefined> {
  const deadlineMs = clock.monotonicMs() + hearingMsMax;
  for (;;) {
    const heard = store.progress?.recentlyHeard;
    const why = whyNotRemovable(store.members, id, (other) => heard?.has(other) === true);
    if (why === undefined || clock.monotonicMs() >= deadlineMs) return why;
    await delay(clock, hearingMsMax / 20);
  }
}

/** Transfers leadership and resolves when the other voter leads. Must run on the leader. Throws `ApiError`. */
export async function transferLeadership(options: VoterOperationsOptions, body: unknown): Promise<{ voter: string }> {
  const { store, log } = options;
  const reference = parseRequest(voterReferenceSchema, body).voter;
  await requireLeader(options);
  const [next] = findMembersByName(store.members, reference).filter(({ role }) => role === "voter");
  if (next === undefined) throw ApiError.notFound(subject, reference);
  if ((await readVoterOnly(store.reader, next)) !== undefined)
    throw ApiError.conflict(
      subject,
      reference,
      "it only votes (a voter-only machine), and would hand leadership back: name a board",
    );
  try {
    await store.transferLeadership(next.id);
  } catch (thrown) {
    if (thrown instanceof UsageError) throw ApiError.conflict(subject, reference, thrown.message);
    if (thrown instanceof OperationalError) throw ApiError.serviceUnavailable(thrown.message);
    throw thrown;
  }
  log.info("leadership was handed over", { to: next.id });
  return { voter: next.id };
}

async function withdrawInvitation(
  { store, tellInvited }: VoterOperationsOptions,
  node: string,
): Promise<{ voter: string }> {
  const key = invitationKey(node);
  if ((await store.reader.get(key)) === undefined) throw ApiError.notFound(subject, node);
  await tellInvited(node, false);
  await store.transact({ compares: [], mutations: [{ type: "delete", key }] });
  return { voter: node };
}

async function requireLeader({ store, apiPort }: VoterOperationsOptions): Promise<void> {
  await store.readBarrier();
  if (store.leadership.role === "leader") return;
  const leader = findLeader(store);
  if (leader === undefined) throw new NoLeaderError("the fleet has no leader at the moment; try again");
  throw ApiError.serviceUnavailable(`ask the leader at ${apiAddress(leader, apiPort)}`);
}

function findLeader({ leadership, members, self }: ReplicatedStore & VoterOperations): Member | undefined {
  return leadership.role === "follower" ? leadership.leader : members.find(({ id }) => id === self);
}

function findMembersByName(members: readonly Member[], reference: string): readonly Member[] {
  return members.filter(({ id, node }) => id === reference || node === reference);
}

function apiAddress({ address }: Member, apiPort: number): string {
  return `${hostOf(address)}:${apiPort}`;
}

function parseRequest<T>(schema: z.ZodType<T>, body: unknown): T {
  const parsed = parseBody(schema, body);
  if (parsed.ok) return parsed.value;
  throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
}
