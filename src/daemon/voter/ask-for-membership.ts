/** Requests a new voter id for a board, or checks that its old id is still valid. Both use the current certificate. */

import type { Board } from "#platform/board/board.ts";
import { parseMembers } from "#platform/host/board-identity.ts";
import { createCsrForKey } from "#platform/pki/board-key.ts";
import { joinAnswerSchema } from "#protocol/join-exchange.ts";
import {
  type RejoinRequest,
  rejoinPath,
  type Standing,
  standingPath,
  standingSchema,
} from "#protocol/operations-exchange.ts";
import type { VoterId } from "#replication/ports.ts";
import { askVoters } from "../board/ask-voters.ts";
import { newVoterId } from "../commands/new-board.ts";

/**
 * Requests a new membership, stores the answer, and returns the board with its new voter id. `brokers` are the voters'
 * addresses, such as `10.99.0.2:8883`. Throws the last voter's refusal: `ApiError` 403 if the board may not be a
 * member.
 */
export async function askForMembership(board: Board, brokers: readonly string[], signal: AbortSignal) {
  const { identity, credentials, directory } = board;
  const pki = credentials.current;
  const { node, address } = identity;
  const voterId = newVoterId(node);
  const request: RejoinRequest = { voterId, address, csrPem: await createCsrForKey(node, pki.keyPem) };
  const answer = joinAnswerSchema.parse(await askVoters(board, brokers, { path: rejoinPath, body: request }, signal));
  const certificatePem = `${answer.certificatePem.trim()}\n${pki.caPem}`;
  const members = parseMembers(answer.members);
  const admitted = { ...identity, voterId, voters: answer.voters, members, bootstrap: false };
  await directory.replace(admitted, certificatePem, answer.encryptionKeys);
  credentials.replace({ ...pki, certificatePem });
  return { voterId, board: { ...board, identity: admitted } };
}

/** Asks the other voters whether `voterId` is still a member. Throws if none of them answers. */
export async function fetchMembershipStatus(
  board: Board,
  brokers: readonly string[],
  voterId: VoterId,
  signal: AbortSignal,
): Promise<Standing> {
  return standingSchema.parse(await askVoters(board, brokers, { path: standingPath, body: { voterId } }, signal));
}
