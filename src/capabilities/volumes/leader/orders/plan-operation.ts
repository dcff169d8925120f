/** Decides the next step of a save, a restore, an adoption or an empty start: hold, stop, act, release. Pure. */

import { type ClaimProgress, hasOperationEnded, type OperationOrder } from "#api/kinds/claim-operation.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { sameJson } from "#lib/same-json.ts";
import { explainRefusedHold, holdEntries, readHold } from "../../contract/claim-holds.ts";
import { restoredAnnotation, restoreFromAnnotation } from "../../contract/volume-names.ts";
import { boardOf, findNode, isConnected, listPodsOf } from "./fleet-state.ts";
import {
  hold,
  isChanged,
  isUnanswered,
  listEarlierData,
  type Operation,
  type OperationMember,
  type OperationStep,
  withdrawDirectory,
  withMembers,
  withProgress,
} from "./operation.ts";
import { halt, planData } from "./plan-data.ts";
import {
  advance,
  afterCheck,
  beginStop,
  cancel,
  type Deed,
  type Facts,
  isHeld,
  joinNames,
  orCancel,
  planStop,
  release,
  type Writers,
} from "./step.ts";

/** A command reports every 10 s. This also covers an election, during which no report arrives. */
const silenceMsMax = 40_000;

/** Returns undefined if the claim has no order, or one that has ended. */
export function planOperation(
  { metadata: { namespace = "" }, spec, status: known }: PersistentVolumeClaim,
  facts: Facts & Pick<Operation, "silentMs">,
): OperationStep | undefined {
  const order = spec.operation;
  const status = known.operation;
  if (order === undefined) return undefined;
  if (status?.id !== order.id) return planStart(order);
  if (hasOperationEnded(status)) return undefined;
  const operation = withMembers({ ...facts, namespace, order, status });
  switch (status.phase) {
    case "Holding":
      return planEarlyEnd(operation) ?? planHold(operation);
    case "Stopping":
      return planLostHold(operation) ?? planEarlyEnd(operation) ?? planStopping(operation);
    case "Releasing":
      return planRelease(operation);
    case "Cancelling":
      return planCancellation(operation);
    default:
      return planLostHold(operation) ?? planCommand(operation) ?? planData(operation);
  }
}

function planStart({ id, attempt, claims }: OperationOrder): OperationStep {
  const free = claims.map(({ name }) => ({ name, state: "Free" }) as const);
  const message = `holding ${joinNames(claims)}`;
  return { actions: [], status: { id, attempt, phase: "Holding", message, claims: free, pods: [] } };
}

/** Until the pods have stopped, nothing has changed. */
function planEarlyEnd(operation: Operation): OperationStep | undefined {
  const cause = operation.order.undo ? "the operation was called off" : findCommandFailure(operation);
  return cause === undefined ? undefined : cancel(operation, cause);
}

function findCommandFailure({ order: { command, by }, silentMs }: Operation): string | undefined {
  if (command === undefined || command.state === "Done") return undefined;
  if (command.state === "Failed" || command.state === "Unknown") return command.message ?? "the command has failed";
  return silentMs > silenceMsMax ? `the command${by ? ` of ${by}` : ""} has stopped answering` : undefined;
}

function runsBesidePods({ action, keepsPods }: OperationOrder): boolean {
  return keepsPods && action === "UseDirectory";
}

/** The pods of a claim without a volume wait already. */
function findWriters({ fleet, order, members }: Operation): Writers {
  const used = runsBesidePods(order) ? [] : members.filter(({ volume }) => volume !== undefined);
  return { pods: listPodsOf(fleet, used), force: order.force, mayStop: !order.keepsPods };
}

/**
 * Takes the claims in the order of their names. So the first claim that two operations share decides between them, and
 * the loser gives back what it has.
 */
function planHold(operation: Operation): OperationStep {
  const { order, status, members } = operation;
  const gone = findDeletedClaim(operation);
  if (gone !== undefined) return cancel(operation, `the claim ${gone} does not exist, or is being deleted`);
  for (const { claim, volume, wanted } of members) {
    const mayLackVolume = order.action === "RestoreBackup" && claim.spec.volumeName === undefined;
    if ((volume && boardOf(volume)) !== undefined || mayLackVolume) continue;
    return cancel(operation, `${wanted.name} has no volume that Bramble has created`);
  }
  const free = members.filter(({ claim }) => !isHeld(operation, claim));
  const [refusal] = free.flatMap(({ claim }) => explainRefusedHold(claim, order) ?? []);
  if (refusal !== undefined) return cancel(operation, refusal);
  const [next] = free;
  if (next === undefined) {
    const claims = status.claims.map((progress) => ({ ...progress, state: "Waiting" }) as const);
    return beginStop({ ...status, claims }, findWriters(operation), joinNames(order.claims));
  }
  // A hold is noted before it is taken over, so that any leader can give it back.
  const noted = noteEarlierHold(next);
  if (!sameJson(noted, next.progress)) return { actions: [], status: withProgress(status, noted) };
  const results = order.action === "RestoreBackup" ? { [restoredAnnotation]: null } : {};
  const actions = [hold(operation, next, undefined, results)];
  return afterCheck(findWriters(operation), { actions, status: withProgress(status, { ...noted, state: "Waiting" }) });
}

function findDeletedClaim({ order, members }: Operation): string | undefined {
  const present = members.filter(({ claim }) => claim.metadata.deletionTimestamp === undefined);
  return order.claims.find(({ name }) => !present.some(({ wanted }) => wanted.name === name))?.name;
}

function noteEarlierHold({ claim, progress: { name } }: OperationMember): ClaimProgress {
  const state = "Free";
  const earlier = readHold(claim);
  if (earlier === undefined) return { name, state };
  const request = claim.metadata.annotations?.[restoreFromAnnotation];
  const earlierAnnotations = { ...holdEntries(earlier), ...(request && { [restoreFromAnnotation]: request }) };
  return { name, state, earlierAnnotations, ...(earlier.owner && { earlierOwner: claim.spec.hold }) };
}

/** A person who removes the annotation of one claim wants the pods back, whatever data they get. */
function planLostHold(operation: Operation): OperationStep | undefined {
  const { order, status, members } = operation;
  const gone = findDeletedClaim(operation);
  const lost = members.find(({ claim, progress }) => {
    const mayBeHandedOver =
      progress.state === "HandedOver" || (claim.spec.volumeName === undefined && status.phase !== "Stopping");
    return !isHeld(operation, claim) && !(order.action === "RestoreBackup" && mayBeHandedOver);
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
    status.claims.some(({ state }) => state === "Asked") || members.some((member) => isUnanswered(operation, member));
  const mayBeMixed = changed.length > 0 || status.phase === "Halted" || isAsked;
  if (!mayBeMixed || isChosen || !members.some(({ claim }) => isHeld(operation, claim)))
    return cancel(operation, `the operation was cancelled, because ${cause}${mixture}`);
  const freed = members.filter(isOverwritten).map(({ progress }) => ({ ...progress, state: "Free" }) as const);
  return halt({ ...operation, status: freed.reduce(withProgress, status) }, cause + mixture, true);
}

/** Whoever writes over the annotation removes that text in the end, which is no choice to go on with a mixture. */
function isOverwritten({ claim, progress }: OperationMember): boolean {
  const present = readHold(claim);
  return present !== undefined && present.owner === undefined && progress.state !== "HandedOver";
}

function planStopping(operation: Operation): OperationStep {
  const { order, members } = operation;
  const claims = members.map((member) => {
    const from = member.volume && boardOf(member.volume);
    const progress = { ...member.progress, ...(from && { from }) };
    return { ...progress, known: listEarlierData(operation, { ...member, progress }) };
  });
  const message = `${order.action === "Save" ? "saving" : "replacing"} the data of ${joinNames(order.claims)}`;
  return planStop(operation, findWriters(operation), { phase: "Acting", message, claims });
}

/** Waits for the command's part of the work. For a file, that is all of it. */
function planCommand(operation: Operation): OperationStep | undefined {
  const { order, members } = operation;
  const { action, command, undo } = order;
  if (command === undefined) return undefined;
  if (command.state === "Done") {
    if (action === "RestoreBackup" || action === "UseDirectory") return undefined;
    const message = `${joinNames(order.claims)} is ${action === "Save" ? "saved" : "restored"}`;
    const moves = members.flatMap(({ volume, wanted: { board } }): Deed[] =>
      volume && board ? [{ type: "assign", volume, board }] : [],
    );
    return orCancel(advance(operation, { phase: "Releasing", message }, moves));
  }
  const cause =
    findCommandFailure(operation) ?? (undo && command.state === "Working" ? "it was called off" : undefined);
  if (cause === undefined) return advance(operation, {});
  const isUnknown = command.state === "Changing" || command.state === "Unknown";
  // A halt becomes an alert, so it does not quote the command, whose user can write any text.
  if (isUnknown && action === "RestoreBackup")
    return halt(
      operation,
      "the command has ended early, and folders or other claims of the same pods may be restored already",
    );
  // A board replaces a directory in one step, and the volume changes its board only after the command's report.
  const isInPlace = action === "RestoreFile" && members.every(({ wanted }) => wanted.board === undefined);
  const data = isUnknown && isInPlace ? "has either its former data or all of the file's" : "is unchanged";
  return cancel(operation, `${cause}; ${joinNames(order.claims)} ${data}`);
}

function planRelease(operation: Operation): OperationStep {
  const { order, fleet, members } = operation;
  const releases = release(operation, members);
  if (releases.length > 0) return advance(operation, {}, releases);
  const removals = members.flatMap(({ volume, wanted: { board }, progress: { from = "" } }): Deed[] => {
    const hasLeft = !runsBesidePods(order) && board !== undefined && board !== from && isConnected(fleet, from);
    return volume && hasLeft ? [{ type: "removeOld", volume, board: from }] : [];
  });
  return advance(operation, { phase: "Succeeded" }, removals);
}

/** Withdraws the requests before it releases a claim, so that no board replaces the data of a running pod. */
function planCancellation(operation: Operation): OperationStep {
  const { order, status, members, fleet } = operation;
  const held = members.filter(({ claim }) => isHeld(operation, claim));
  // A claim that another operation has taken is that one's business.
  const own = members.filter((member) => held.includes(member) || readHold(member.claim) === undefined);
  const begun = own.filter(({ progress }) => progress.from !== undefined && order.action === "UseDirectory");
  const returns = begun.flatMap(({ progress: { state, from = "" }, volume }): Deed[] =>
    volume && state === "Failed" && findNode(fleet, from) && boardOf(volume) !== from
      ? [{ type: "assign", volume, board: from }]
      : [],
  );
  // A claim that has got the chosen data no longer waits for any other.
  const waiting = held.filter((member) => member.progress.earlierAnnotations !== undefined && !isChanged(member));
  const names = joinNames(waiting.map(({ wanted }) => wanted));
  const note = waiting.length === 0 ? "" : `; pods still wait for ${names}, which was held before`;
  return advance(operation, { phase: "Failed", message: status.message + note }, [
    ...begun.flatMap(withdrawDirectory),
    ...returns,
    ...release(
      operation,
      held.filter((member) => !waiting.includes(member)),
    ),
    ...waiting.map(giveEarlierHoldBack),
  ]);
}

function giveEarlierHoldBack({ claim, progress }: OperationMember): Deed {
  const { earlierAnnotations: annotations, earlierOwner } = progress;
  const earlier = readHold({ metadata: { annotations }, spec: { hold: earlierOwner } });
  // If the hold stays the same and names no owner, admission keeps this operation, whose end would release it.
  const isSame = earlier?.purpose !== undefined && sameJson(earlier.purpose, readHold(claim)?.purpose);
  const owner = earlier?.owner ?? (isSame ? { id: "unknown" } : undefined);
  return { type: "setHold", claim, hold: earlier && { ...earlier, owner }, annotations };
}
