/** An administrator's requests about the waiting list: show it, approve a board, deny boards. Each throws `ApiError`. */
import type { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { isNode } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { boardLabel } from "#api/volume-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { denyRequests, isListFull, readOfflineSince } from "#protocol/board-requests.ts";
import { toBoardId } from "#protocol/join-exchange.ts";
import {
  type Approval,
  type ApproveAnswer,
  type ApproveRequest,
  approveRequestSchema,
  denyRequestSchema,
  findApprovedLabelProblem,
  type WaitingBoard,
  type WaitingList,
} from "#protocol/waiting-boards.ts";
import { createObjectStore, readCollection } from "../../storage/object-store.ts";
import type { ApprovalOptions } from "./approval-options.ts";
import { findAdmitted, findObstacle, readBoardPlace } from "./board-place.ts";
import { catchUp, changeToken, readTokens, type StoredToken, saveRequests } from "./stored-tokens.ts";

/** A board that has asked with several tokens has several requests. */
interface Listed extends WaitingBoard {
  readonly key: string;
}

export async function showWaitingList(options: ApprovalOptions): Promise<WaitingList> {
  const { tokens, listed } = await readList(options);
  return {
    boards: listed
      .map(({ key: _key, ...board }) => board)
      .sort((one, other) => Number(one.decision === "denied") - Number(other.decision === "denied")),
    fullTokens: tokens.filter(({ requests }) => isListFull(requests)).map(({ id }) => id),
  };
}

/** Records an approval, in the place of an earlier decision. The board joins when it asks next. */
export async function approveBoard(options: ApprovalOptions, body: unknown): Promise<ApproveAnswer> {
  const request = parseApproveRequest(body);
  const { listed } = await readList(options);
  const joined = await findJoined(options, request);
  if (joined !== undefined) return describeApproval(options, request, { ...joined, hasJoined: true });
  const own = findBoard(listed, request.board);
  const [{ id, key, name, knownAs }] = own;
  if (id !== request.board.toLowerCase() && knownAs !== undefined && knownAs !== request.replaces)
    throw ApiError.badRequest(`the board ${knownAs} has this serial number too: name the waiting board by its ID`);
  const node = request.replaces ?? request.name ?? name;
  const place = await readBoardPlace(options.store, node);
  const approval: Approval = {
    node,
    labels: request.labels ?? {},
    replaces: request.replaces !== undefined,
    offlineSince: readOfflineSince(place.node),
  };
  const obstacle = findObstacle(approval, place);
  if (obstacle !== undefined) throw ApiError.badRequest(obstacle);
  const rival = listed.find((each) => each.key !== key && findApproval(each)?.node === approval.node);
  if (rival !== undefined)
    throw ApiError.badRequest(
      `${rival.id} is approved as ${approval.node} already: choose another name, or run \`bramble boards deny ${rival.id}\` first`,
    );
  for (const { token } of own) {
    await changeToken(options, token, (stored) => {
      const next = stored.requests.map((each) => (each.key === key ? { ...each, decision: approval } : each));
      return sameJson(next, stored.requests) ? undefined : saveRequests(stored, next);
    });
  }
  options.log.info("a board was approved", { id, node: approval.node, replaces: approval.replaces });
  return describeApproval(options, request, { id, node: approval.node, hasJoined: false });
}

/** Denies boards, or takes back the approval of one that has not joined yet. */
export async function denyBoards(options: ApprovalOptions, body: unknown): Promise<{ readonly ids: string[] }> {
  const { boards } = parseRequest(denyRequestSchema, body);
  const { listed } = await readList(options);
  const chosen =
    boards === "all"
      ? listed.filter(({ decision }) => decision === undefined)
      : boards.flatMap((reference) => findBoard(listed, reference));
  const keys = new Set(chosen.map(({ key }) => key));
  for (const token of new Set(chosen.map((each) => each.token)))
    await changeToken(options, token, (stored) => saveRequests(stored, denyRequests(stored.requests, keys)));
  for (const key of keys) {
    const { node } = (await findAdmitted(options.store, toBoardId(key))) ?? {};
    if (node !== undefined)
      throw ApiError.badRequest(`${toBoardId(key)} has just joined: remove it with \`bramble boards remove ${node}\``);
  }
  return { ids: [...keys].map(toBoardId) };
}

async function readList(options: ApprovalOptions): Promise<{ tokens: readonly StoredToken[]; listed: Listed[] }> {
  const { store, clock } = options;
  await catchUp(options);
  const tokens = await readTokens(options);
  const requests = tokens.flatMap(({ id, requests }) => requests.map((request) => ({ ...request, token: id })));
  if (requests.length === 0) return { tokens, listed: [] };
  const nodes = await readCollection(createObjectStore(store, clock), nodeResource, undefined);
  const listed: Listed[] = [];
  for (const { updatedMs: _updatedMs, ...request } of requests) {
    const { key, serial } = request;
    const id = toBoardId(key);
    const approval = findApproval(request);
    const obstacle = approval && findObstacle(approval, await readBoardPlace(store, approval.node));
    // It has joined just now, and is its own obstacle.
    if ((await findAdmitted(store, id)) !== undefined) continue;
    const known = nodes.find(({ object }) => isNode(object) && isSameSerial(object.status.nodeInfo.systemUUID, serial));
    listed.push({
      ...request,
      id,
      hasTwin: requests.some((one) => one.key !== key && one.decision !== "denied" && isSameSerial(one.serial, serial)),
      knownAs: known?.object.metadata.name,
      obstacle,
    });
  }
  return { tokens, listed };
}

function isSameSerial(one: string | undefined, other: string): boolean {
  return other !== "" && one?.toLowerCase() === other.toLowerCase();
}

function findApproval({ decision }: Pick<WaitingBoard, "decision">): Approval | undefined {
  return decision === "denied" ? undefined : decision;
}

/** Returns the requests of one board. An ID comes first, because a board may give any serial number, also an ID. */
function findBoard(listed: readonly Listed[], reference: string): readonly [Listed, ...Listed[]] {
  const byId = listed.filter(({ id }) => id === reference.toLowerCase());
  const bySerial = listed.filter(({ serial, decision }) => decision !== "denied" && isSameSerial(serial, reference));
  const [first, ...others] = byId.length > 0 ? byId : bySerial;
  if (first === undefined)
    throw ApiError.badRequest(
      `no waiting board has the ID or serial number "${toOneLine(reference)}": see \`bramble boards waiting\`, and \`bramble get boards\` for those that have joined`,
    );
  if (others.some(({ key }) => key !== first.key))
    throw ApiError.badRequest(
      "several waiting boards give this serial number: name one by the ID that it shows on its console, or in bramble-error.txt on its card",
    );
  return [first, ...others];
}

/** Finds the board if it has joined already, so that an approval can be repeated. */
async function findJoined({ store }: ApprovalOptions, { board, name, replaces, labels = {} }: ApproveRequest) {
  const id = board.toLowerCase();
  const admitted = /^[0-9a-f]+$/.test(id) ? await findAdmitted(store, id) : undefined;
  if (admitted === undefined) return undefined;
  const { node, key } = admitted;
  if (key === undefined) throw ApiError.badRequest(`${id} had joined as ${node}, and was removed or replaced since`);
  if ((replaces ?? name ?? node) !== node) throw ApiError.badRequest(`${id} has joined as ${node} already`);
  const present = (await readBoardPlace(store, node)).node?.metadata.labels ?? {};
  const lacking = Object.entries(labels).filter(([label, value]) => ownValue(present, label) !== value);
  if (lacking.length > 0) {
    const pairs = lacking.map(([label, value]) => `${label}=${value}`).join(" ");
    throw ApiError.badRequest(
      `${id} has joined as ${node} already, with other labels: change them with \`bramble label board ${node} ${pairs} --overwrite\``,
    );
  }
  return { id, node };
}

async function describeApproval(
  { store, clock, sharedBroker }: ApprovalOptions,
  { replaces }: ApproveRequest,
  board: Pick<ApproveAnswer, "id" | "node" | "hasJoined">,
): Promise<ApproveAnswer> {
  if (replaces === undefined) return { ...board, claims: 0, isVoter: false, staysOnBroker: false };
  const volumes = await readCollection(createObjectStore(store, clock), persistentVolumeResource, undefined);
  return {
    ...board,
    claims: volumes.filter(({ object }) => object.metadata.labels?.[boardLabel] === replaces).length,
    isVoter: store.members.some(({ node }) => node === replaces),
    staysOnBroker: sharedBroker !== undefined,
  };
}

function parseApproveRequest(body: unknown): ApproveRequest {
  const request = parseRequest(approveRequestSchema, body);
  const { name, replaces, labels = {} } = request;
  if (name !== undefined && replaces !== undefined && name !== replaces)
    throw ApiError.badRequest(`a successor has the name of the board that it replaces, ${replaces}: give no other`);
  for (const [key, value] of Object.entries(labels)) {
    const wrong = findApprovedLabelProblem(key, value);
    if (wrong !== undefined)
      throw ApiError.badRequest(`the label ${toOneLine(`${key}=${value}`, 80)} is not valid: ${wrong}`);
  }
  return request;
}

function parseRequest<T>(schema: z.ZodType<T>, body: unknown): T {
  const parsed = parseBody(schema, body);
  if (parsed.ok) return parsed.value;
  throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
}
