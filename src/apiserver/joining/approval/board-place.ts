/** The place in the fleet that an approval names: who has it now, and whether the new board may take it. */
import { isNode } from "#api/kinds/kind-guards.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { hasLapsed, readOfflineSince } from "#protocol/board-requests.ts";
import type { Approval } from "#protocol/waiting-boards.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import type { Compare, StoreKey } from "#store/types.ts";
import { decodeObject } from "../../storage/object-codec.ts";
import { objectKey } from "../../storage/object-key.ts";
import { whileUnchanged } from "../../storage/plugin-store.ts";
import { boardRecordKey, parseBoardRecord } from "../board-record.ts";
import { removedBoardKey } from "../removed-boards.ts";

export interface BoardPlace {
  readonly node: Node | undefined;
  /** The hash of the key that owns the name. */
  readonly key: string | undefined;
  readonly isVoter: boolean;
  readonly isOnlyVoter: boolean;
  /** These hold while the Node and the key are as they were read. */
  readonly compares: readonly Compare[];
}

export async function readBoardPlace({ reader, members }: ReplicatedStore, name: string): Promise<BoardPlace> {
  const nodeKey = objectKey(nodeResource, { name });
  const [registered, record] = await Promise.all([reader.get(nodeKey), reader.get(boardRecordKey(name))]);
  const node = registered && decodeObject(registered.value, registered.modRevision);
  return {
    node: node !== undefined && isNode(node) ? node : undefined,
    key: record && parseBoardRecord(record.value).publicKeySha256,
    isVoter: members.some((member) => member.node === name),
    isOnlyVoter: members.every((member) => member.node === name),
    compares: [whileUnchanged(nodeKey, registered), whileUnchanged(boardRecordKey(name), record)],
  };
}

/** Why the approved board cannot take the place now, with the remedy. It is asked at the approval and at the join. */
export function findObstacle(approval: Approval, place: BoardPlace): string | undefined {
  const { node: name, replaces } = approval;
  const { node, key, isVoter, isOnlyVoter } = place;
  if (!replaces) {
    const isTaken = node !== undefined || isVoter;
    return isTaken ? `the name ${name} is taken: choose another one, or replace that board` : undefined;
  }
  if (node === undefined) return `there is no board ${name} to replace: check the name, or approve it as a new board`;
  if (isOnlyVoter)
    return `${name} is the fleet's only voter, and the fleet stops without it: add the new board under another name, and make it a voter with \`bramble voters add\``;
  if (hasLapsed(approval, node))
    return `${name} has been online since the approval: if you still want it replaced, approve again once it is offline`;
  if (readOfflineSince(node) === undefined)
    return `${name} is online: move its data away with \`bramble drain ${name} --ignore-daemonsets\`, switch it off, and wait until it shows as offline`;
  if (key === undefined)
    return `the fleet has no record of the key of ${name}, and so could not refuse it: run \`bramble delete node ${name}\`, and approve the new board under that name`;
  return undefined;
}

/** Holds the name under which the board with this ID has joined, so that a repeated request finds it. */
export function admittedKey(id: string): StoreKey {
  return `/bramble/approved-boards/${id}`;
}

/** The board that has joined with this ID. `key` is undefined if it is no longer a member. */
export async function findAdmitted(store: ReplicatedStore, id: string) {
  const node = (await store.reader.get(admittedKey(id)))?.value;
  if (node === undefined) return undefined;
  const { key = "" } = await readBoardPlace(store, node);
  const isMember = key.startsWith(id) && (await store.reader.get(removedBoardKey(key))) === undefined;
  return { node, key: isMember ? key : undefined };
}
