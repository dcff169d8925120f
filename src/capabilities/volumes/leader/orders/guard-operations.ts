/** Admits the orders for operations on claims, and keeps the owner and the purpose of a hold with its annotation. */

import { ApiError } from "#api/api-error.ts";
import { type HoldOwner, hasOperationEnded, type OperationOrder } from "#api/kinds/claim-operation.ts";
import { isClaim } from "#api/kinds/kind-guards.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { formatTime } from "#api/meta/time.ts";
import { holdPurposeAnnotation } from "#api/rules/volumes/hold-purpose.ts";
import { explainOtherBoard } from "#api/rules/volumes/per-board-claims.ts";
import { isWithinNamespace } from "#api/within-namespace.ts";
import type { AdmissionContext, MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { sameJson } from "#lib/same-json.ts";
import { explainRefusedOrder, holdEntries, readHold } from "../../contract/claim-holds.ts";
import { requireRights, rightToHold, rightToPatchVolumes, rightToStopPods } from "./guard-orders.ts";

export const guardOperations: MutatingStep = (context, request) => {
  const { object, oldObject, subresource } = request;
  if (!isClaim(object) || subresource !== undefined) return object;
  const before = oldObject && isClaim(oldObject) ? oldObject : undefined;
  const fields = [object, before].flatMap((claim) => [claim?.spec.hold, claim?.spec.operation]);
  const isPlain =
    fields.every((field) => field === undefined) && object.metadata.annotations?.[holdPurposeAnnotation] === undefined;
  return isPlain ? object : guardClaim(context, request, object, before);
};

async function guardClaim(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  claim: PersistentVolumeClaim,
  before: PersistentVolumeClaim | undefined,
) {
  const { hold: givenOwner, operation: givenOrder, ...spec } = claim.spec;
  // A new claim comes from a saved manifest or a template, and its order is of another time.
  if (before === undefined) return { ...claim, metadata: withoutVoidPurpose(claim.metadata), spec };
  // Clients that do not know the field drop it. A new text of the annotation is somebody else's hold.
  const metadata = withoutVoidPurpose(withKeptHold(request, claim, before));
  const named = givenOwner ?? before.spec.hold;
  const owner = readHold({ metadata, spec: { hold: named } })?.owner && named;
  const hold = owner === undefined || sameJson(owner, before.spec.hold) ? owner : signOwner(request, owner);
  const operation = await admitOrder(context, request, givenOrder, before);
  const admitted: PersistentVolumeClaim = {
    ...claim,
    metadata,
    spec: { ...spec, ...(hold && { hold }), ...(operation && { operation }) },
  };
  return request.settle(admitted);
}

/** `kubectl replace` sends a manifest that may be older than the hold, and must not end what the hold's owner does. */
function withKeptHold(
  { query }: ObjectAdmissionRequest,
  { metadata }: PersistentVolumeClaim,
  before: PersistentVolumeClaim,
) {
  const hold = readHold(before);
  if (hold?.owner === undefined || query["fieldManager"] !== "kubectl-replace") return metadata;
  return { ...metadata, annotations: { ...metadata.annotations, ...holdEntries(hold) } };
}

function withoutVoidPurpose(metadata: PersistentVolumeClaim["metadata"]): PersistentVolumeClaim["metadata"] {
  const { [holdPurposeAnnotation]: purpose, ...others } = metadata.annotations ?? {};
  if (purpose === undefined || readHold({ metadata })?.purpose !== undefined) return metadata;
  return { ...metadata, annotations: Object.keys(others).length === 0 ? undefined : others };
}

/** People and alerts believe an owner's name and its problem, so a user names only that user. */
function signOwner({ identity, query }: ObjectAdmissionRequest, owner: HoldOwner): HoldOwner {
  if (identity.groups.includes("system:masters") && !isWithinNamespace(query))
    return { ...owner, by: owner.by ?? identity.user };
  const { claims: _claims, problem: _problem, ...own } = owner;
  return { ...own, by: identity.user };
}

async function admitOrder(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  order: OperationOrder | undefined,
  before: PersistentVolumeClaim,
): Promise<OperationOrder | undefined> {
  const present = before.spec.operation;
  const status = before.status.operation;
  // Only admission writes the time, so this order comes from a saved manifest, and has been carried out.
  const isSaved = order?.since !== undefined && order.id !== present?.id && order.since !== present?.since;
  // The leader needs the order until the operation has ended. `undo` calls it off.
  if (order === undefined || isSaved)
    return status?.id === present?.id && status && hasOperationEnded(status) ? undefined : present;
  if (sameJson(order, present)) return order;
  const refuse = (why: string) => ApiError.forbidden(request.resource, request.name, why);
  const isNew = order.id !== present?.id;
  const problem = isNew ? (findOrderProblem(order, before) ?? explainRefusedOrder(before, order)) : undefined;
  if (problem !== undefined) throw refuse(problem);
  const { command, attempt, undo } = order;
  const { namespace = "" } = request;
  // A directory would be used beside the pods. Anything else fails if it meets a pod that it may not stop.
  const isLimited = order.action !== "UseDirectory" && !(await hasRight(context, request, rightToStopPods(namespace)));
  const admitted = isNew
    ? {
        ...order,
        keepsPods: order.keepsPods || isLimited,
        by: request.identity.user,
        since: formatTime(context.clock.now()),
      }
    : { ...present, attempt, undo, ...(present.command && command && { command }) };
  // Boards and directories belong to no namespace.
  const changesVolumes = admitted.claims.some(({ board, directory }) => (board ?? directory) !== undefined);
  await requireRights(context, request, [
    rightToHold(namespace),
    ...(admitted.keepsPods ? [] : [rightToStopPods(namespace)]),
    ...(changesVolumes ? [rightToPatchVolumes] : []),
  ]);
  return admitted;
}

function findOrderProblem(order: OperationOrder, { metadata, status }: PersistentVolumeClaim): string | undefined {
  const { id, action, claims, command } = order;
  if (id === status.operation?.id) return "an order needs another id than the one before";
  const isSorted = claims.every(({ name }, index) => index === 0 || (claims[index - 1]?.name ?? "") < name);
  if (claims[0]?.name !== metadata.name || !isSorted)
    return "an order lists each claim once, sorted by name, and belongs on the first of them";
  const isFile = action === "Save" || action === "RestoreFile";
  if (isFile && (command === undefined || claims.length > 1)) return `${action} needs a command, and one claim`;
  for (const { name, board, directory, schedule = "", backup = "" } of claims) {
    if ((action === "UseDirectory") !== (directory !== undefined))
      return `${name} needs a directory with UseDirectory, and none otherwise`;
    if (action === "RestoreBackup" && !(/^[\w.-]+$/.test(schedule) && /^\w+$/.test(backup)))
      return `${name} needs the name of a schedule, and the ID of a backup`;
    if (action === "Save" && board !== undefined) return `${name} stays on its board for a save`;
  }
  // The other claims of an order belong with the first, so they have the same board.
  return explainOtherBoard({ metadata }, claims[0].board);
}
