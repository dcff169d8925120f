/** Removes a board from the fleet for good: its certificate is refused from then on, and its Node is deleted. */
import { X509Certificate } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { invitationSchema } from "#protocol/operations-exchange.ts";
import { objectKey } from "../storage/object-key.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256 } from "./board-record.ts";
import type { JoinServiceOptions } from "./join-service.ts";
import type { BoardCaller } from "./rejoin-service.ts";
import { markRemoved } from "./removed-boards.ts";
import { invitationKey } from "./voter-invitation.ts";

export interface RemoveBoardOptions extends Pick<JoinServiceOptions, "store" | "clock" | "log"> {
  /** Deletes a Node; does nothing if it does not exist. */
  readonly deleteNode: (node: string) => Promise<void>;
}

export interface RemovedBoard {
  readonly node: string;
}

/** The time that all voters need to disconnect a removed board. Until then it could register its Node again. */
const disconnectedMs = 1_500;

/** Removes a board at an administrator's request. Throws `ApiError`. */
export async function removeBoard(options: RemoveBoardOptions, body: unknown): Promise<RemovedBoard> {
  const parsed = parseBody(invitationSchema, body);
  if (!parsed.ok) throw ApiError.badRequest(`the request is malformed: ${causesText(parsed.causes)}`);
  const { node } = parsed.value;
  const { store } = options;
  await store.readBarrier();
  const [record, registered] = await Promise.all([
    store.reader.get(boardRecordKey(node)),
    store.reader.get(objectKey(nodeResource, { name: node })),
  ]);
  if (record === undefined) {
    if (registered === undefined) throw ApiError.notFound(nodeResource, node);
    throw ApiError.conflict(
      nodeResource,
      node,
      `the fleet has no record of its key: run \`bramble leave --keep-data --yes\` on that board, or, if it is lost, \`bramble delete node ${node}\` here`,
    );
  }
  return revokeBoard(options, node, parseBoardRecord(record.value).publicKeySha256);
}

/** Removes the calling board, identified by its connection's certificate. Throws `ApiError`. */
export async function leaveFleet(
  options: RemoveBoardOptions,
  { node, certificate }: BoardCaller,
): Promise<RemovedBoard> {
  await options.store.readBarrier();
  return revokeBoard(options, node, publicKeySha256(new X509Certificate(certificate)), true);
}

/** Revokes a board's key and deletes its Node. `isStopped`: the board asked to leave, and will not register again. */
async function revokeBoard(
  { store, deleteNode, clock, log }: RemoveBoardOptions,
  node: string,
  publicKeySha256: string,
  isStopped = false,
): Promise<RemovedBoard> {
  const record = await store.reader.get(boardRecordKey(node));
  // Another board may have this name by now; its Node and its voter membership must stay.
  const ownsName = record === undefined || parseBoardRecord(record.value).publicKeySha256 === publicKeySha256;
  if (ownsName && store.members.some((member) => member.node === node)) {
    throw ApiError.conflict(nodeResource, node, `it is a voter: run \`bramble voters remove ${node}\` first`);
  }
  // Delete the Node first: if this voter fails after the revocation, no other voter accepts the board's retry.
  if (ownsName && isStopped) await deleteNode(node);
  await store.transact({
    compares: [],
    mutations: [
      markRemoved(publicKeySha256, node, epochMs(clock.now())),
      ...(ownsName ? [{ type: "delete" as const, key: invitationKey(node) }] : []),
    ],
  });
  if (ownsName) {
    await delay(clock, disconnectedMs);
    await deleteNode(node);
  }
  log.info("a board was removed from the fleet", { node });
  return { node };
}
