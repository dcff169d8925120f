/** Checks that every machine of the fleet can switch to new keys, before anything is changed. */
import { X509Certificate } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { nextKey } from "#apiserver/encryption/primary-key.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256 } from "#apiserver/joining/board-record.ts";
import type { ApiClient } from "#client/api-client.ts";
import { hostOf } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import { isSignedBy } from "#platform/pki/succession.ts";
import type { RekeyCheck } from "#protocol/rekey-exchange.ts";
import type { Member } from "#replication/ports.ts";
import type { VoterState } from "../voter/voter-state.ts";
import { fetchSuccession } from "./fetch-succession.ts";

export interface RekeyContext {
  readonly board: Board;
  readonly state: VoterState;
  readonly client: ApiClient;
}

export interface CheckedFleet extends RekeyCheck {
  /** Each voter with its current certificate, whose key matches the one in the store. */
  readonly voters: readonly { readonly member: Member; readonly certificate: X509Certificate }[];
}

/** Checks that the fleet can be rekeyed. Otherwise throws `ApiError` (409) with the reason and its remedy. */
export async function checkRekey(context: RekeyContext): Promise<CheckedFleet> {
  const { board, state, client } = context;
  const { store } = state;
  if (board.identity.sharedBroker !== undefined) {
    throw rekeyError("its boards meet at a shared broker, which would not accept a new CA: found a new fleet instead");
  }
  await store.readBarrier();
  if ((await store.reader.get(nextKey)) !== undefined) {
    throw rekeyError("a change of the encryption key is unfinished: run `bramble encryption rotate` first");
  }
  const { items: nodes } = await client.list(nodeResource);
  const isBoard = ({ node }: Member) => nodes.some(({ metadata }) => metadata.name === node);
  if (board.identity.voterOnly && !store.members.some(isBoard)) {
    throw rekeyError("none of its voters is a board, so its pods would lose the API: run `bramble voters add` first");
  }
  for (const node of nodes) await requireRecordedKey(state, node);
  const voters = await Promise.all(
    store.members.map(async (member) => ({ member, certificate: await voterCertificate(context, member) })),
  );
  const boards = new Map(nodes.map((node) => [node.metadata.name, !isNodeReady(node)]));
  for (const { node } of store.members) boards.set(node, false);
  return { voters, boards: Array.from(boards, ([node, isAway]) => ({ node, isAway })) };
}

export function rekeyError(why: string): ApiError {
  return ApiError.fleetConflict(`the fleet cannot be rekeyed, because ${why}`);
}

async function requireRecordedKey(state: VoterState, node: Node): Promise<void> {
  const { name } = node.metadata;
  const deletion = `or run \`bramble delete node ${name}\``;
  if ((await recordedKey(state, name)) === undefined)
    throw rekeyError(
      `it has no record of the key of ${name}: run \`bramble leave --keep-data --yes\` on that board and join it again, ${deletion}`,
    );
}

/** Fetches a voter's certificate, and compares its key with the stored one: a thief could sign with the old CA. */
async function voterCertificate({ board, state }: RekeyContext, { id, node, address }: Member) {
  const { caPem, certificatePem } = board.credentials.current;
  if (id === state.id) return new X509Certificate(certificatePem);
  const remedy = `start it, or run \`bramble boards remove ${node}\`, with --stolen if somebody else may have it`;
  const server = `${hostOf(address)}:${board.identity.ports.api}`;
  const { certificate } = await fetchSuccession(server).catch((error: unknown) => {
    throw rekeyError(`the voter ${node} does not answer (${messageOf(error)}): ${remedy}`);
  });
  if (publicKeySha256(certificate) !== (await recordedKey(state, node))) {
    throw rekeyError(`the machine at ${server} does not have the key of the voter ${node}: ${remedy}`);
  }
  if (!isSignedBy(certificate.toString(), caPem)) throw concurrentRekeyError();
  return certificate;
}

export function concurrentRekeyError(): ApiError {
  return rekeyError("another change of its keys is under way: wait until that has finished");
}

async function recordedKey({ store }: VoterState, node: string): Promise<string | undefined> {
  const record = await store.reader.get(boardRecordKey(node));
  return record && parseBoardRecord(record.value).publicKeySha256;
}
