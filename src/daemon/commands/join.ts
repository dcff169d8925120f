/**
 * Joins this board to a fleet. It verifies the fleet's CA before it sends the token, and writes files only after
 * everything has succeeded.
 */

import { ApiError } from "#api/api-error.ts";
import type { LinkWay } from "#api/link-way.ts";
import { defaultPodCidr, type JoinOptions, type NewBoard } from "#cli/cli-actions.ts";
import { askInTurn } from "#lib/ask-in-turn.ts";
import { hostOf, portOf } from "#lib/endpoint.ts";
import { ApprovalPending, messageOf, UsageError } from "#lib/errors.ts";
import { formatTokenCredential } from "#lib/join-token.ts";
import { parseMembers } from "#platform/host/board-identity.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { findProxyWay } from "#platform/host/network/proxy-tunnel.ts";
import { configuredProxies } from "#platform/host/proxy-environment.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { VoterNames } from "#platform/host/voter-names.ts";
import { readWaitingRecord, removeWaitingFiles } from "#platform/host/waiting-record.ts";
import { fetchServerCa } from "#platform/pki/authority-of-server.ts";
import { createKeyAndCsr, isCertificateOf } from "#platform/pki/board-key.ts";
import {
  type JoinAnswer,
  type JoinRequest,
  joinAnswerSchema,
  joinPath,
  type PendingAnswer,
  pendingAnswerSchema,
} from "#protocol/join-exchange.ts";
import type { VoterId } from "#replication/ports.ts";
import { hasKeptData } from "./kept-data.ts";
import { describeBoard, type Machine, newVoterId, thisMachine } from "./new-board.ts";

/** The fleet's answer, with the way that it came and the key that it certifies. */
interface Admission {
  readonly answer: JoinAnswer;
  readonly way: LinkWay;
  readonly caPem: string;
  readonly keyPem: string;
}

/**
 * Joins the fleet. On failure, throws `UsageError` and leaves this board unchanged. With a token for approval, it throws
 * `ApprovalPending` until the board is approved, and keeps the board's key for the next call.
 */
export async function joinFleet(options: JoinOptions, machine: Machine = thisMachine): Promise<NewBoard> {
  const { token, voter, dataDir } = options;
  const directory = new FleetDirectory(dataDir);
  await directory.requireEmpty();
  const isWaiting = !voter && (await readWaitingRecord(dataDir))?.token === token.id;
  // Checked first: otherwise the fleet would reserve the name for a board that could not store its key.
  if (!isWaiting) await directory.requireWritable();
  const { node, address } = isWaiting ? describeWaitingBoard(options, machine) : describeBoard(options, machine);
  const voterId = voter ? newVoterId(node) : undefined;
  const send = (request: JoinRequest, keyPem: string) => sendRequest(options, request, keyPem);

  if (!isWaiting) {
    const { keyPem, csrPem } = await createKeyAndCsr(node);
    const role = voterId === undefined ? ({ role: "board" } as const) : ({ role: "voter", voterId } as const);
    const request: JoinRequest = { token: formatTokenCredential(token), node, csrPem, address, ...role };
    const admission = await send(request, keyPem).catch((error: unknown) => {
      // Only a token for approval is valid, and yet admits no board.
      const isForbidden = error instanceof UsageError && error.cause instanceof ApiError && error.cause.code === 403;
      if (voter || !isForbidden) throw error;
    });
    if (admission !== undefined && "answer" in admission)
      return becomeMember(options, admission, { node, address, voterId, labels: options.labels });
  }
  const { askForApproval } = await import("./ask-for-approval.ts");
  const admission = await askForApproval<Admission>(options, { node, address }, send);
  // The approval has named the board, and given it its labels.
  return becomeMember(options, admission, { node: admission.answer.node, address });
}

/** A board that waits outlasts a time without an address. */
function describeWaitingBoard(options: JoinOptions, machine: Machine) {
  try {
    return describeBoard(options, machine);
  } catch (error) {
    throw new ApprovalPending(`This board cannot ask for approval, and keeps trying: ${messageOf(error)}`);
  }
}

async function sendRequest(
  options: JoinOptions,
  body: JoinRequest,
  keyPem: string,
): Promise<Admission | PendingAnswer> {
  const { server, token, voter } = options;
  const { way, caPem } = await reachServer(server, token.caSha256);
  if (voter && way.kind === "proxy") {
    throw new UsageError(
      `this board reaches ${server} only through the proxy ${way.proxy}, and voters must reach each other directly: join without --voter`,
    );
  }
  const answer = await askToJoin(way, caPem, body);
  if ("pending" in answer) return answer;
  requireOwnCertificate(answer, caPem, keyPem);
  return { answer, way, caPem, keyPem };
}

interface Member {
  readonly node: string;
  readonly address: string;
  readonly voterId?: VoterId | undefined;
  readonly labels?: JoinOptions["labels"];
}

async function becomeMember(
  options: JoinOptions,
  { answer, way, caPem, keyPem }: Admission,
  { node, address, voterId, labels }: Member,
): Promise<NewBoard> {
  const { voter, dataDir, ports } = options;
  await new FleetDirectory(dataDir).write({
    identity: {
      formatVersion: 1,
      fleet: answer.fleet,
      node,
      ...(voterId !== undefined && { voterId }),
      ...(options.voterOnly === true && { voterOnly: true }),
      address,
      ports,
      podCidr: answer.podCidr ?? defaultPodCidr,
      ...(answer.serviceCidr !== undefined && { serviceCidr: answer.serviceCidr }),
      ...(answer.sharedBroker !== undefined && { sharedBroker: answer.sharedBroker }),
      ...(labels !== undefined && { labels }),
      voters: answer.voters,
      members: voter ? parseMembers(answer.members) : [],
      bootstrap: false,
    },
    pki: { caPem, certificatePem: `${answer.certificatePem.trim()}\n${caPem}`, keyPem },
    encryptionKeys: answer.encryptionKeys,
    voterNames: rememberWay(way, answer),
  });
  await removeWaitingFiles(dataDir);
  const voterCount = answer.members.filter((member) => member.node !== node).length + 1;
  return {
    fleet: answer.fleet,
    node,
    address,
    voter,
    ...(voter && { voterCount }),
    ...((await hasKeptData(dataDir)) && { hasKeptData: true }),
    ...(way.proxy !== undefined && configuredProxies() === undefined && { unsavedProxy: way.proxy }),
  };
}

export async function hasFleet(dataDir: string): Promise<boolean> {
  return (await new FleetDirectory(dataDir).findIdentity()) !== undefined;
}

/** Tries the server directly, and then through the proxy. If both fail, the proxy's error says more. */
async function reachServer(server: string, caSha256: string) {
  const ways: readonly LinkWay[] = [{ kind: "apiPort", server } as const, findProxyWay(server) ?? []].flat();
  const errors = new Map<LinkWay["kind"], unknown>();
  const ask = (way: LinkWay) =>
    fetchServerCa(server, caSha256, way).then(
      (caPem) => ({ way, caPem }),
      (thrown: unknown) => void errors.set(way.kind, thrown),
    );
  const reached = await askInTurn(ways, ask, { clock: systemClock, askNextAfterMs: 2_000 });
  if (reached === undefined) throw errors.get("proxy") ?? errors.get("apiPort");
  return reached;
}

/** The link begins with this way if it is an unusual one, because the voter's MQTT port is then probably closed. */
function rememberWay(way: LinkWay, { apiServers, sharedBroker }: JoinAnswer): VoterNames | undefined {
  const joinedThrough = hostOf(way.server);
  const joinedPort = portOf(way.server);
  const names = { joinedThrough, announced: [] };
  const hasOwnPort = apiServers.every((server) => portOf(server) !== joinedPort);
  if (hasOwnPort || way.kind === "proxy")
    return { ...names, ...(hasOwnPort && { joinedPort }), ...(sharedBroker === undefined && { way }) };
  return apiServers.includes(way.server) ? undefined : names;
}

async function askToJoin(
  { server, kind }: LinkWay,
  caPem: string,
  body: JoinRequest,
): Promise<JoinAnswer | PendingAnswer> {
  const transport = new HttpsTransport({ server, caPem, isProxied: kind === "proxy" });
  try {
    const reply = await transport.request({ method: "POST", path: joinPath, body }).catch((cause: unknown) => {
      if (cause instanceof UsageError) throw cause;
      throw new UsageError(`the answer of ${server} broke off (${messageOf(cause)}): try again`, { cause });
    });
    if (reply.status >= 400) throw explainJoinRefusal(ApiError.fromReply(reply.status, reply.body), body.node);
    const answer = joinAnswerSchema.or(pendingAnswerSchema).safeParse(reply.body);
    if (answer.success) return answer.data;
    throw new UsageError(
      `${server} sent an answer that this version of bramble does not understand: install the fleet's version`,
    );
  } finally {
    transport.close();
  }
}

function explainJoinRefusal(cause: ApiError, node: string): UsageError {
  const { code, message } = cause;
  switch (code) {
    case 401:
      return new UsageError(
        "the token is unknown to the fleet or has expired: create a new one with `bramble token create`",
        { cause },
      );
    case 403:
      return new UsageError(
        `the token does not allow this (${message}): for a voter use \`bramble token create --voter\``,
        { cause },
      );
    case 409:
      return new UsageError(
        `the fleet already has a board named ${node} (${message}): choose another name with --name. If this is that board, run \`bramble boards remove ${node} --leave-claims\` on a voter and join again: the volumes that it has kept then serve their claims again`,
        { cause },
      );
    default:
      return code >= 500 || code === 429
        ? new UsageError(`the fleet cannot accept the board at the moment (${message}): try again in a minute`)
        : new UsageError(`the fleet refuses the board: ${message}`);
  }
}

/** Throws if the certificate is for another key or from another CA, which would make every start fail. */
function requireOwnCertificate({ certificatePem }: JoinAnswer, caPem: string, keyPem: string): void {
  if (isCertificateOf(certificatePem, { caPem, keyPem })) return;
  throw new UsageError("the fleet answered with a certificate that is not this board's: try again with another voter");
}
