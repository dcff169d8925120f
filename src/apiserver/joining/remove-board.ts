/** Removes a board from the fleet for good: its certificate is refused from then on, and its Node is deleted. */
import { X509Certificate } from "node:crypto";
import { ApiError } from "../../api/api-error.ts";
import { nodeResource } from "../../api/kinds/node.ts";
import { parseBody } from "../../api/parse-object.ts";
import { causesText } from "../../api/validation/cause.ts";
import { delay } from "../../lib/clock.ts";
import { invitationSchema } from "../../protocol/operations-exchange.ts";
import { objectKey } from "../storage/object-key.ts";
import { boardRecordKey, parseBoardRecord, publicKeySha256 } from "./board-record.ts";
import type { JoinServiceOptions } from "./join-service.ts";
import type { BoardCaller } from "./rejoin-service.ts";
import { removedBoardKey } from "./removed-boards.ts";
import { invitationKey } from "./voter-invitation.ts";

export interface RemoveBoardOptions extends Pick<JoinServiceOptions, "store" | "clock" | "log"> {
  /** Does nothing if the Node does not exist. */
  readonly deleteNode: (node: string) => Promise<void>;
}

export interface RemovedBoard {
  readonly node: string;
}

/** Within this time every voter has ended its connections with the board, which could otherwise register again. */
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
      `the fleet has no record of its key, as it was founded by an older release: run \`bramble leave\` on that board, or, if it is lost, \`bramble delete node ${node}\` here`,
    );
  }
  return revokeBoard(options, node, parseBoardRecord(record.value).publicKeySha256);
}

/** Removes the calling board, identified by its connection's certificate. Throws `ApiError`. */
export async function leave(options: RemoveBoardOptions, { node, certificate }: BoardCaller): Promise<RemovedBoard> {
  await options.store.readBarrier();
  return revokeBoard(options, node, publicKeySha256(new X509Certificate(certificate)), true);
}

/** Revokes a board's key and deletes its Node. `isStopped` means that the board asked, and will not register again. */
async function revokeBoard(
  { store, deleteNode, clock, log }: RemoveBoardOptions,
  node: string,
  publicKeySha256: string,
  isStopped = false,
): Promise<RemovedBoard> {
  const record = await store.reader.get(boardRecordKey(node));
  // The name may belong to another board by now, whose Node and vote stay.
  const ownsName = record === undefined || parseBoardRecord(record.value).publicKeySha256 === publicKeySha256;
  if (ownsName && store.members.some((member) => member.node === node)) {
    throw ApiError.conflict(nodeResource, node, `it is a voter: run \`bramble voters remove ${node}\` first`);
  }
  // Delete the Node first: if this voter fails after the revocation, no other voter accepts the board's retry.
  if (ownsName && isStopped) await deleteNode(node);
  const removedAt = new Date(clock.nowMs()).toISOString();
  const value = JSON.stringify({ node, removedAt });
  await store.transact({
    compares: [],
    mutations: [
      { type: "put", key: removedBoardKey(publicKeySha256), value },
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
