/**
 * Decides the next step of an operation on claims: hold, stop, act, release (`docs/design/claim-operations.md`). Every
 * action may be repeated, so that another leader can continue after any of them. Pure.
 */

import type { ClaimProgress, OperationOrder, OperationStatus } from "#api/kinds/claim-operation.ts";
import { isNodeReady } from "#api/kinds/node.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { unreachable } from "#lib/assert.ts";
import { sameJson } from "#lib/same-json.ts";
import { restoredAnnotation, restoreFromAnnotation } from "../volume-names.ts";
import { explainRefusedHold } from "./claim-holds.ts";
import { listEarlierData } from "./former-data.ts";
import {
  isOwnHold,
  isUnanswered,
  joinNames,
  type MemberActionType,
  type OperationAction,
  type OperationFacts,
  type OperationMember,
  type OperationStep,
} from "./operation-facts.ts";
import { cancel, halt, isChanged, planData } from "./plan-data.ts";
import { readHold } from "./released-holds.ts";

/** A command that does a part of the work reports at this interval. */
export const beatEveryMs = 10_000;
/** Also covers an election, during which no report arrives. */
const silenceMsMax = 40_000;

export function beginStatus({ id, attempt, claims }: OperationOrder): OperationStatus {
  const free = claims.map(({ name }) => ({ name, state: "Free" }) as const);
  return { id, attempt, phase: "Holding", message: `holding ${joinNames(claims)}`, claims: free, pods: [] };
}

export function planOperation(facts: OperationFacts): OperationStep {
  const { status } = facts;
  switch (status.phase) {
    case "Holding":
      return planEarlyEnd(facts) ?? planHold(facts);
    case "Stopping":
      return planLostHold(facts) ?? planEarlyEnd(facts) ?? planStop(facts);
    case "Acting":
    case "Halted":
      return planLostHold(facts) ?? planCommand(facts) ?? planData(facts);
    case "Releasing":
      return planRelease(facts);
    case "Cancelling":
      return planCancellation(facts);
    case "Succeeded":
    case "Failed":
      return { actions: [], status };
    default:
      return unreachable(status.phase);
  }
}

/** Until the pods have stopped, nothing has changed. */
function planEarlyEnd(facts: OperationFacts): OperationStep | undefined {
  const cause = facts.order.undo ? "the operation was called off" : findCommandFailure(facts);
  return cause === undefined ? undefined : cancel(facts, cause);
}

function findCommandFailure({ order: { command, by }, silentMs }: OperationFacts): string | undefined {
  if (command === undefined || command.state === "Done") return undefined;
  if (command.state === "Failed" || command.state === "Unknown") return command.message ?? "the command has failed";
  return silentMs > silenceMsMax ? `the command${by ? ` of ${by}` : ""} has stopped answering` : undefined;
}

/**
 * Takes the claims in the order of their names. So the first claim that two operations share decides between them, and
 * the loser gives back what it has.
 */
function planHold(facts: OperationFacts): OperationStep {
  const { order, status, members, pods } = facts;
  const gone = findDeletedClaim(facts);
  if (gone !== undefined) return cancel(facts, `the claim ${gone} does not exist, or is being deleted`);
  for (const { claim, volume, wanted } of members) {
    const mayLackVolume = order.action === "RestoreBackup" && claim.spec.volumeName === undefined;
    if (volume?.metadata.labels?.[boardLabel] !== undefined || mayLackVolume) continue;
    return cancel(facts, `${wanted.name} has no volume that Bramble has created`);
  }
  const free = members.filter((member) => !isOwnHold(facts, member));
  for (const { claim } of free) {
    const refusal = explainRefusedHold(claim, order);
    if (refusal !== undefined) return cancel(facts, refusal);
  }
  const stopped = order.keepsPods ? [] : pods;
  const check = { type: "checkPods", pods: stopped } as const;
  const [next] = free;
  if (next === undefined) {
    // Later pods wait for the claims, and must not be stopped again and again.
    const noted = stopped.map(({ metadata: { name, uid = "" } }) => ({ name, uid, stopped: false }));
    const message = `stopping the pods of ${joinNames(order.claims)}`;
    const claims = status.claims.map((progress) => ({ ...progress, state: "Waiting" }) as const);
    return { actions: [check], status: { ...status, phase: "Stopping", message, claims, pods: noted } };
  }
  // A hold is noted before it is taken over, so that any leader can give it back.
  const noted = noteEarlierHold(next);
  const withProgress = (progress: ClaimProgress) => ({
    ...status,
    claims: status.claims.map((one) => (one.name === progress.name ? progress : one)),
  });
  if (!sameJson(noted, next.progress)) return { actions: [], status: withProgress(noted) };
  return { actions: [check, { type: "hold", member: next }], status: withProgress({ ...noted, state: "Waiting" }) };
}

function findDeletedClaim({ order, members }: OperationFacts): string | undefined {
  const present = members.filter(({ claim }) => claim.metadata.deletionTimestamp === undefined);
  return order.claims.find(({ name }) => !present.some(({ wanted }) => wanted.name === name))?.name;
}

function noteEarlierHold({ claim, progress: { name } }: OperationMember): ClaimProgress {
  const state = "Free";
  const hold = readHold(claim);
  if (hold === undefined) return { name, state };
  const request = claim.metadata.annotations?.[restoreFromAnnotation];
  const earlierAnnotations = { [holdAnnotation]: hold.text, ...(request && { [restoreFromAnnotation]: request }) };
  return { name, state, earlierAnnotations, ...(hold.owner && { earlierOwner: hold.owner }) };
}

/** A person who removes the annotation of one claim wants the pods back, whatever data they get. */
function planLostHold(facts: OperationFacts): OperationStep | undefined {
  const { order, status, members, isStored } = facts;
  const gone = findDeletedClaim(facts);
  const lost = members.find((member) => {
    // The leader releases each restored claim itself unless it runs the operation.
    const isReleased = !isStored && member.claim.metadata.annotations?.[restoredAnnotation] !== undefined;
    const mayBeHandedOver =
      member.progress.state === "HandedOver" || (member.volume === undefined && status.phase !== "Stopping");
    return !isOwnHold(facts, member) && !(order.action === "RestoreBackup" && (isReleased || mayBeHandedOver));
  });
  if (gone === undefined && lost === undefined) return undefined;
  const cause = gone === undefined ? `the hold of ${lost?.wanted.name} was removed or taken` : `${gone} was deleted`;
  const changed = members.filter(isChanged).map(({ wanted }) => wanted);
  const mixture = changed.length === 0 ? "" : `, after ${joinNames(changed)} had got other data`;
  // Only the removal of this operation's hold is a person's choice to go on with a mixture.
  const isChosen = members.some(
    ({ claim, progress: { state } }) => readHold(claim) === undefined && state !== "Free" && state !== "HandedOver",
  );
  const isAsked =
    status.claims.some(({ state }) => state === "Asked") || members.some((member) => isUnanswered(facts, member));
  const mayBeMixed = changed.length > 0 || status.phase === "Halted" || isAsked;
  if (!mayBeMixed || isChosen || !members.some((member) => isOwnHold(facts, member)))
    return cancel(facts, `the operation was cancelled, because ${cause}${mixture}`);
  const claims = status.claims.map((progress) =>
    members.some((member) => member.progress === progress && isOverwritten(facts, member))
      ? ({ ...progress, state: "Free" } as const)
      : progress,
  );
  return halt({ ...facts, status: { ...status, claims } }, cause + mixture, true);
}

/** A released command writes over any hold, and removes its own in the end. It never gives the earlier one back. */
function isOverwritten(facts: OperationFacts, member: OperationMember): boolean {
  const hold = readHold(member.claim);
  const isForeign = hold !== undefined && hold.owner === undefined && !isOwnHold(facts, member);
  return isForeign && member.progress.state !== "HandedOver";
}

function planStop(facts: OperationFacts): OperationStep {
  const { order, status, members } = facts;
  const running = facts.pods.filter((pod) => status.pods.some(({ uid }) => uid === pod.metadata.uid));
  const pods = status.pods.map((pod) => ({ ...pod, stopped: !running.some((one) => one.metadata.uid === pod.uid) }));
  if (running.length > 0) {
    const message = `waiting for the end of the pods ${joinNames(running.map(({ metadata }) => metadata))}`;
    return { actions: [{ type: "stopPods", pods: running }], status: { ...status, pods, message } };
  }
  const claims = members.map((member) => {
    const from = member.volume?.metadata.labels?.[boardLabel];
    const progress = { ...member.progress, ...(from && { from }) };
    return { ...progress, known: listEarlierData(facts, { ...member, progress }) };
  });
  const message = `${order.action === "Save" ? "saving" : "replacing"} the data of ${joinNames(order.claims)}`;
  return { actions: [], status: { ...status, phase: "Acting", message, pods, claims } };
}

/** Waits for the command's part of the work. For a file, that is all of it. */
function planCommand(facts: OperationFacts): OperationStep | undefined {
  const { order, status, members } = facts;
  const { action, command, undo } = order;
  if (command === undefined) return undefined;
  if (command.state === "Done") {
    if (action === "RestoreBackup" || action === "UseDirectory") return undefined;
    const message = `${joinNames(order.claims)} is ${action === "Save" ? "saved" : "restored"}`;
    return { actions: each("assign", members), status: { ...status, phase: "Releasing", message } };
  }
  const cause = findCommandFailure(facts) ?? (undo && command.state === "Working" ? "it was called off" : undefined);
  if (cause === undefined) return { actions: [], status };
  const isUnknown = command.state === "Changing" || command.state === "Unknown";
  // A halt becomes an alert, so it does not quote the command, whose user can write any text.
  if (isUnknown && action === "RestoreBackup")
    return halt(
      facts,
      "the command has ended early, and folders or other claims of the same pods may be restored already",
    );
  // A board replaces a directory in one step, and the volume changes its board only after the command's report.
  const isInPlace = action === "RestoreFile" && members.every(({ wanted }) => wanted.board === undefined);
  const data = isUnknown && isInPlace ? "has either its former data or all of the file's" : "is unchanged";
  return cancel(facts, `${cause}; ${joinNames(order.claims)} ${data}`);
}

function planRelease(facts: OperationFacts): OperationStep {
  const { order, status, members, nodes } = facts;
  const held = members.filter((member) => isOwnHold(facts, member));
  const moved = members.filter(({ wanted: { board }, progress: { from = "" } }) => {
    const node = nodes.get(from);
    return !order.keepsPods && board !== undefined && board !== from && node !== undefined && isNodeReady(node);
  });
  if (held.length > 0) return { actions: each("release", held), status };
  return { actions: each("removeOld", moved), status: { ...status, phase: "Succeeded" } };
}

/** Withdraws the requests before it releases a claim, so that no board replaces the data of a running pod. */
function planCancellation(facts: OperationFacts): OperationStep {
  const { status, members, nodes } = facts;
  const held = members.filter((member) => isOwnHold(facts, member));
  // A claim that another operation has taken is that one's business.
  const own = members.filter((member) => held.includes(member) || readHold(member.claim) === undefined);
  const begun = own.filter(({ progress }) => progress.from !== undefined && facts.order.action === "UseDirectory");
  const misplaced = begun.filter(
    ({ progress: { state, from = "" }, volume }) =>
      state === "Failed" && nodes.has(from) && volume?.metadata.labels?.[boardLabel] !== from,
  );
  const waiting = held.filter((member) => member.progress.earlierAnnotations !== undefined && !isChanged(member));
  const names = joinNames(waiting.map(({ wanted }) => wanted));
  const note = waiting.length === 0 ? "" : `; pods still wait for ${names}, which was held before`;
  return {
    actions: [...each("withdraw", begun), ...each("assignBack", misplaced), ...each("giveBack", held)],
    status: { ...status, phase: "Failed", message: status.message + note },
  };
}

function each(type: MemberActionType, members: readonly OperationMember[]): OperationAction[] {
  return members.map((member) => ({ type, member }));
}
