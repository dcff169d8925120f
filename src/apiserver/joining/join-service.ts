/** Joins a board to the fleet: checks its token, and returns a certificate and the voters' addresses. */
import { ApiError } from "#api/api-error.ts";
import { tokenSecretName } from "#api/board-token.ts";
import { isSecret } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { hostOf } from "#lib/endpoint.ts";
import { TerminalError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import {
  type JoinAnswer,
  type JoinRequest,
  joinRequestSchema,
  type PendingAnswer,
  type SharedBroker,
} from "#protocol/join-exchange.ts";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import { type Compare, revision } from "#store/types.ts";
import { objectKey } from "../storage/object-key.ts";
import { createObjectStore, type ObjectStore } from "../storage/object-store.ts";
import { boardRecordKey, parseBoardRecord, recordOf } from "./board-record.ts";
import type { CertificateAuthority } from "./certificate-authority.ts";
import { checkToken, type JoinRole, parseJoinTokenOrRefuse, tokenNamespace } from "./check-token.ts";
import { readVoterOnly } from "./read-voter-only.ts";
import { addVoterUnlessRekeyed, readLastRekey } from "./rekey-fence.ts";

/** A board that asks with a valid token for approval. */
export interface Asker {
  readonly tokenId: string;
  readonly csrPem: string;
  readonly words: Readonly<Record<"serial" | "model" | "address" | "name", string>>;
  /** Signs its certificate, for the name that it was given. */
  sign(node: string): Promise<AdmittedBoard>;
}

export interface AdmittedBoard {
  readonly node: string;
  readonly certificatePem: string;
  readonly caPem: string;
}

export type AnswerAsker = (asker: Asker) => Promise<AdmittedBoard | PendingAnswer>;

export interface JoinServiceOptions {
  readonly store: ReplicatedStore;
  /** Loads the CA. It is called for each join, so that the CA's key is in memory only while needed. */
  readonly openAuthority: () => Promise<CertificateAuthority>;
  readonly fleet: string;
  /** The address range of pods, such as `10.42.0.0/16`. */
  readonly podCidr: string;
  /** The address range of Services, if it is not the default. */
  readonly serviceCidr?: string;
  readonly apiPort: number;
  /** The port of the control brokers. */
  readonly brokerPort: number;
  readonly sharedBroker?: SharedBroker;
  /** The keys that encrypt the fleet's secrets; sent to voters only. */
  readonly encryptionKeys?: () => string | undefined;
  /** The time for other boards; undefined while this voter's clock is not synchronized. */
  readonly trustedNowMs?: () => number | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface JoinService {
  /** Handles a join request's body; repeating it is harmless. Throws `ApiError` with advice in its message. */
  join(body: unknown): Promise<JoinAnswer | PendingAnswer>;
}

export function createJoinService(options: JoinServiceOptions, answerAsker?: AnswerAsker): JoinService {
  const { store, fleet, clock, log } = options;
  const objects = createObjectStore(store, clock);

  async function sign(request: JoinRequest): Promise<AdmittedBoard> {
    const authority = await options.openAuthority();
    return { node: request.node, certificatePem: await signCsr(authority, fleet, request), caPem: authority.caPem };
  }

  async function admitAtOnce(request: JoinRequest): Promise<AdmittedBoard> {
    const signed = await sign(request);
    await protectVoterOnlyName(store, request);
    await reserveNodeName(objects, request.node, signed.certificatePem);
    return signed;
  }

  async function admit(request: JoinRequest, lastRekey: Compare): Promise<AdmittedBoard | PendingAnswer> {
    const { token, csrPem, node: name, address } = request;
    const asker = request.role === "board" ? request.asker : undefined;
    const isAsking = asker !== undefined && answerAsker !== undefined;
    await requireToken(objects, token, isAsking ? "approval" : request.role, lastRekey, epochMs(clock.now()));
    if (!isAsking) return admitAtOnce(request);
    return answerAsker({
      tokenId: parseJoinTokenOrRefuse(token).id,
      csrPem,
      words: { ...asker, address, name },
      sign: (node) => sign({ ...request, node }),
    });
  }

  return {
    async join(body) {
      const request = parseJoinRequest(body);
      await objects.barrier(undefined);
      const lastRekey = await readLastRekey(store.reader);
      const admitted = await admit(request, lastRekey);
      if ("pending" in admitted) return admitted;
      const { node, certificatePem, caPem } = admitted;
      const { role, address } = request;
      if (role === "voter") await becomeMember(store, request, `${address}:${options.brokerPort}`, lastRekey);
      log.info("board joined", { node, role, address });
      const { members } = store;
      return {
        fleet,
        node,
        podCidr: options.podCidr,
        ...(options.serviceCidr !== undefined && { serviceCidr: options.serviceCidr }),
        caPem,
        certificatePem,
        ...(options.sharedBroker !== undefined && { sharedBroker: options.sharedBroker }),
        voters: members.map((member) => member.address),
        apiServers: members.map((member) => `${hostOf(member.address)}:${options.apiPort}`),
        members: [...members],
        ...(role === "voter" && { encryptionKeys: options.encryptionKeys?.() }),
      };
    },
  };
}

function parseJoinRequest(body: unknown): JoinRequest {
  const parsed = parseBody(joinRequestSchema, body);
  if (!parsed.ok) throw ApiError.badRequest(`the join request is malformed: ${causesText(parsed.causes)}`);
  const { value } = parsed;
  if (value.role === "voter" && !value.voterId.startsWith(`${value.node}.`)) {
    throw ApiError.badRequest(`the join request is malformed: voterId: must begin with "${value.node}."`);
  }
  return value;
}

/** Checks the request's join token. Throws `ApiError`: 401 if it is invalid, 403 if it is for another role. */
async function requireToken(
  objects: ObjectStore,
  token: string,
  role: JoinRole,
  lastRekey: Compare,
  nowMs: number,
): Promise<void> {
  const credential = parseJoinTokenOrRefuse(token);
  const name = tokenSecretName(credential.id);
  const key = objectKey(secretResource, { namespace: tokenNamespace, name });
  const [found, stored] = await Promise.all([objects.get(key), objects.reader.get(key)]);
  // A rekey ends all earlier tokens, also one that was created too late for the rekey to delete it.
  const isCurrent = stored !== undefined && stored.createRevision >= lastRekey.modRevision;
  checkToken(
    credential,
    role,
    isCurrent && found !== undefined && isSecret(found.object) ? found.object : undefined,
    nowMs,
  );
}

/** Signs the board's certificate. Throws `ApiError` (400) if the CSR is invalid. */
async function signCsr(authority: CertificateAuthority, fleet: string, request: JoinRequest): Promise<string> {
  const { csrPem, node, address } = request;
  const voter = request.role === "voter" ? { voter: voterIdOf(request) } : {};
  try {
    return await authority.signBoard({ csrPem, fleet, node, address, ...voter });
  } catch (thrown) {
    if (thrown instanceof TerminalError) throw ApiError.badRequest(thrown.message);
    throw thrown;
  }
}

/**
 * Protects the name of a voter-only machine, which has no Node to reserve it. Only the machine itself may join under
 * that name again, after losing its data: as a voter, from its address. Throws `ApiError` (409) otherwise.
 */
async function protectVoterOnlyName({ members, reader }: ReplicatedStore, { node, role, address }: JoinRequest) {
  const member = members.find((each) => each.node === node);
  if (member === undefined || (role === "voter" && hostOf(member.address) === address)) return;
  if ((await readVoterOnly(reader, member)) === undefined) return;
  throw ApiError.conflict(
    nodeResource,
    node,
    `a voter-only machine has this name: join under a different name, or run \`bramble boards remove ${node}\` first`,
  );
}

/**
 * Reserves the Node name for the certificate's key. Throws `ApiError` (409) if a Node of that name exists and belongs
 * to another key.
 */
async function reserveNodeName(objects: ObjectStore, node: string, certificatePem: string): Promise<void> {
  const record = recordOf(certificatePem);
  const key = boardRecordKey(node);
  const nodeKey = objectKey(nodeResource, { name: node });
  const [known, registered] = await Promise.all([objects.reader.get(key), objects.reader.get(nodeKey)]);
  const isSameKey = known !== undefined && parseBoardRecord(known.value).publicKeySha256 === record.publicKeySha256;
  if (isSameKey) return;
  if (registered !== undefined) {
    throw ApiError.conflict(
      nodeResource,
      node,
      `another board has this name: join under a different name, or, if that board no longer exists, run \`bramble delete node ${node}\` on a voter first`,
    );
  }
  const result = await objects.commit(
    {
      compares: [
        { key, modRevision: known?.modRevision ?? revision(0) },
        { key: nodeKey, modRevision: revision(0) },
      ],
      mutations: [{ type: "put", key, value: JSON.stringify(record) }],
    },
    undefined,
  );
  if (result.kind !== "committed") {
    throw ApiError.conflict(nodeResource, node, "another board is joining under this name; try again");
  }
}

/** Adds the voter. One that lost its disk returns with a new ID, so its old membership is removed. */
async function becomeMember(
  store: ReplicatedStore,
  request: JoinRequest & { role: "voter" },
  address: string,
  lastRekey: Compare,
) {
  const id = voterIdOf(request);
  if (store.members.some((member) => member.id === id)) return;
  for (const member of store.members) if (member.node === request.node) await store.removeMember(member.id);
  await addVoterUnlessRekeyed(store, { id, node: request.node, address }, lastRekey);
}

/** Casts the ID, which the request's schema has already validated. */
function voterIdOf({ voterId }: { readonly voterId: string }): VoterId {
  return voterId as VoterId;
}
