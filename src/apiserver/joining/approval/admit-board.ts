/** Gives an approved board its place, at the moment when it asks. Until then a board that it replaces stays as it is. */
import { isPod } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { objectPath } from "#api/resource-path.ts";
import { epochMs } from "#lib/dates.ts";
import { toBoardId } from "#protocol/join-exchange.ts";
import type { Approval } from "#protocol/waiting-boards.ts";
import type { Mutation, Txn } from "#store/types.ts";
import { encodeObject } from "../../storage/object-codec.ts";
import { objectKey } from "../../storage/object-key.ts";
import { createObjectStore, readCollection } from "../../storage/object-store.ts";
import { type BoardRecord, boardRecordKey } from "../board-record.ts";
import { markRemoved } from "../removed-boards.ts";
import { invitationKey } from "../voter-invitation.ts";
import type { ApprovalOptions } from "./approval-options.ts";
import { buildNewNode, buildSuccessorNode } from "./approved-node.ts";
import { admittedKey, type BoardPlace } from "./board-place.ts";
import { type StoredToken, saveRequests } from "./stored-tokens.ts";

/**
 * One transaction takes the board off all lists, gives the name to its key, writes its Node with all labels, and refuses
 * the key that had the name. The successor of a voter is invited; the old voter stays a member until that one is added.
 */
export function planAdmission(
  { ownerAnnotations, newUid, clock }: ApprovalOptions,
  tokens: readonly StoredToken[],
  key: string,
  approval: Approval,
  place: BoardPlace,
): Txn {
  const { node: name } = approval;
  const nowMs = epochMs(clock.now());
  const node =
    place.node === undefined
      ? buildNewNode(approval, newUid(), formatTime(nowMs))
      : buildSuccessorNode(place.node, approval, ownerAnnotations);
  const record: BoardRecord = { publicKeySha256: key };
  const invitation: Mutation = place.isVoter
    ? { type: "put", key: invitationKey(name), value: "{}" }
    : { type: "delete", key: invitationKey(name) };
  const lists = tokens.flatMap((token) => {
    const others = token.requests.filter((request) => request.key !== key);
    return others.length === token.requests.length ? [] : [saveRequests(token, others)];
  });
  return {
    compares: [...lists.flatMap(({ compares }) => compares), ...place.compares],
    mutations: [
      ...lists.flatMap(({ mutations }) => mutations),
      // A board whose Node was only deleted may still have a certificate for this name.
      ...(place.key === undefined || place.key === key ? [] : [markRemoved(place.key, name, nowMs)]),
      { type: "put", key: boardRecordKey(name), value: JSON.stringify(record) },
      { type: "put", key: admittedKey(toBoardId(key)), value: name },
      { type: "put", key: objectKey(nodeResource, { name }), value: encodeObject(node) },
      invitation,
    ],
  };
}

/** Removes the old board's pods, whose statuses describe containers that the successor lacks. Workloads make new ones. */
export async function removeOldPods({ store, api, clock, log }: ApprovalOptions, board: string): Promise<void> {
  const stored = await readCollection(createObjectStore(store, clock), podResource, undefined);
  for (const { object: pod } of stored) {
    if (!isPod(pod) || pod.spec.nodeName !== board || isKept(pod)) continue;
    const body = { gracePeriodSeconds: 0, preconditions: { uid: pod.metadata.uid } };
    const { status } = await api.request({ method: "DELETE", path: objectPath(podResource, pod.metadata), body });
    if (status >= 400 && status !== 404 && status !== 409)
      log.warn("a pod of a replaced board cannot be removed, so its successor runs it", { pod: pod.metadata.name });
  }
}

/** Nothing would make a pod without a workload again, so it stays, unless it must not run twice. */
function isKept(pod: Pod): boolean {
  return isPodFinished(pod) || (controllerOf(pod) === undefined && pod.spec.restartPolicy !== "Never");
}
