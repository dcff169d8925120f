/** Gives a board a new voter id, after it lost its disk or when it was invited. */
import { X509Certificate } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { JoinAnswer } from "#protocol/join-exchange.ts";
import {
  type RejoinRequest,
  rejoinRequestSchema,
  type Standing,
  standingRequestSchema,
} from "#protocol/operations-exchange.ts";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256 } from "./board-record.ts";
import { signOrRefuse } from "./certificate-authority.ts";
import type { JoinServiceOptions } from "./join-service.ts";
import { addVoterUnlessRekeyed, readLastRekey } from "./rekey-fence.ts";
import { invitationKey } from "./voter-invitation.ts";

/** A board that sends a request, identified by its TLS client certificate. */
export interface BoardCaller {
  readonly node: string;
  /** The client certificate, in DER. */
  readonly certificate: Uint8Array;
}

export interface RejoinOptions extends JoinServiceOptions {
  /** Sets or clears the mark on a board's Node that invites it to become a voter. */
  readonly tellInvited: (node: string, isInvited: boolean) => Promise<void>;
}

const forbiddenTo = { group: "", plural: "voters" };

/**
 * Handles a board's request to become a voter. The board's certificate is its credential, so no token is needed; the
 * new certificate is for the same key. The new voter is added before the board's old entry is removed, so the board
 * never loses its membership and may retry after any failure. Throws `ApiError`.
 */
export async function rejoin(options: RejoinOptions, caller: BoardCaller, body: unknown): Promise<JoinAnswer> {
  const { store, fleet, log } = options;
  const { node } = caller;
  const request = parseRequest(node, body);
  await store.readBarrier();
  await requireMembership(store, caller);
  const lastRekey = await readLastRekey(store.reader);
  const authority = await options.openAuthority();
  const id = request.voterId as VoterId;
  const certificatePem = await signOrRefuse(() =>
    authority.signBoard({ csrPem: request.csrPem, fleet, node, address: request.address, voter: id }),
  );
  if (certificateKeyHash(certificatePem) !== certificateKeyHash(caller.certificate)) {
    throw ApiError.badRequest("the request's key differs from the key of the board's certificate");
  }
  await addVoterUnlessRekeyed(store, { id, node, address: `${request.address}:${options.brokerPort}` }, lastRekey);
  for (const former of store.members.filter((member) => member.node === node && member.id !== id)) {
    await store.removeMember(former.id);
  }
  if ((await store.reader.get(invitationKey(node))) !== undefined) {
    await options.tellInvited(node, false);
    await store.transact({ compares: [], mutations: [{ type: "delete", key: invitationKey(node) }] });
  }
  log.info("board is a voter again, with a new id", { node, voter: id });
  const { members } = store;
  const hosts = members.map(({ address }) => hostOf(address));
  return {
    fleet,
    node,
    podCidr: options.podCidr,
    caPem: authority.caPem,
    certificatePem,
    voters: members.map(({ address }) => address),
    apiServers: hosts.map((host) => `${host}:${options.apiPort}`),
    members: [...members],
    encryptionKeys: options.encryptionKeys?.(),
  };
}

function parseRequest(node: string, body: unknown): RejoinRequest {
  const parsed = parseBody(rejoinRequestSchema, body);
  if (!parsed.ok) throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
  if (parsed.value.voterId.startsWith(`${node}.`)) return parsed.value;
  throw ApiError.badRequest(`the request is malformed: voterId: must begin with "${node}."`);
}

/** Reports whether the calling board's voter ID is still a member, after a read barrier. Throws `ApiError`. */
export async function reportMembership(
  { store, trustedNowMs }: Pick<JoinServiceOptions, "store" | "trustedNowMs">,
  { node }: BoardCaller,
  body: unknown,
): Promise<Standing> {
  const parsed = parseBody(standingRequestSchema, body);
  if (!parsed.ok) throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
  await store.readBarrier();
  const own = store.members.filter((member) => member.node === node);
  const isInvited = (await store.reader.get(invitationKey(node))) !== undefined;
  const timeMs = trustedNowMs?.();
  return {
    isMember: own.some(({ id }) => id === parsed.value.voterId),
    hasMembership: own.length > 0 || isInvited,
    ...(timeMs !== undefined && { timeMs }),
  };
}

/** Refuses a board whose name another board has now, and one that was neither a voter nor invited. */
async function requireMembership(
  { reader, members }: ReplicatedStore,
  { node, certificate }: BoardCaller,
): Promise<void> {
  const [record, invitation] = await Promise.all([reader.get(boardRecordKey(node)), reader.get(invitationKey(node))]);
  if (record !== undefined && parseBoardRecord(record.value).publicKeySha256 !== certificateKeyHash(certificate)) {
    throw ApiError.forbidden(forbiddenTo, node, "another board now has this name: join under a different name");
  }
  if (invitation !== undefined || members.some((member) => member.node === node)) return;
  throw ApiError.forbidden(
    forbiddenTo,
    node,
    `this board is not a voter: make it one with \`bramble voters add ${node}\``,
  );
}

function certificateKeyHash(certificate: string | Uint8Array): string {
  return publicKeySha256(new X509Certificate(certificate));
}
