/**
 * Decides the next step of a move (`docs/design/drains.md`). The copy plan does the copying; this asks for it, stops the
 * pods, and cleans up. Every action may be repeated, so that another leader can continue after any of them. Pure.
 */

import { declaresFeature } from "#api/declared-features.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isMoveUnderWay, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { explainOtherBoard } from "#api/rules/volumes/per-board-claims.ts";
import { getCopyPlan } from "../copy-plan.ts";
import { forMove, forMoveWithId, isVerified } from "../copy-verification.ts";
import { describeHold } from "../operations/claim-holds.ts";
import { formatMoveReason, type Hold, isHeldBy, readHold } from "../operations/released-holds.ts";
import { boardOf, type FleetState, findNode, listPodsOf, type Member, nameOf } from "./fleet-state.ts";
import {
  findMoveObstacle,
  isConnected,
  isHandedOver,
  isRequested,
  type Move,
  readMove,
  reportOn,
} from "./move-obstacles.ts";
import { listMovingVolumes } from "./moving-volumes.ts";

export interface MoveFacts {
  readonly fleet: FleetState;
  /** The volume with the order and the status. */
  readonly volume: PersistentVolume;
  /** The time since the status last changed, or since this leader first saw it. */
  readonly unchangedMs: number;
  /** Whether the status is stored. Only then does the copy plan see that a volume without a claim may move. */
  readonly isStored: boolean;
}

export type MoveAction =
  /** Refuses the move if one of the pods would not start again. */
  | { readonly type: "checkPods"; readonly pods: readonly Pod[] }
  | { readonly type: "stopPod"; readonly pod: Pod; readonly isAway: boolean }
  | {
      readonly type: "request" | "withdraw" | "hold" | "release" | "sendArchives" | "giveBack" | "removeOld";
      readonly members: readonly Member[];
    };

export interface MoveStep {
  /** They are carried out in this order, before `status` is saved. */
  readonly actions: readonly MoveAction[];
  readonly status: MoveStatus;
}

interface OrderedMove extends Move {
  readonly order: MoveOrder;
  readonly unchangedMs: number;
  readonly isStored: boolean;
}

/** The time that other commands, and boards and leaders of earlier releases, get to react. */
const answerMsMax = 20_000;
/** The time for the last pass to begin, or for a repair. */
const slowAnswerMsMax = 60_000;
/** A move fails if a board that is Ready does not answer for this long. The pods run meanwhile. */
const silenceMsMax = 300_000;

/** Returns undefined if the volume has neither a new order nor a move under way. */
export function planMove(facts: MoveFacts): MoveStep | undefined {
  const { fleet, volume, unchangedMs } = facts;
  const order = volume.spec.move;
  const status = volume.status.move;
  const isOrdered = order !== undefined && isStatusOf(order, status);
  if (status === undefined || !isMoveUnderWay(status))
    return order === undefined || isOrdered ? undefined : planStart(facts, order);
  const move = readMove(fleet, status);
  if (hasArrived(move)) return planArrival(move);
  if (status.phase === "Cancelling") return planCancellation(move);
  if (!isOrdered) return cancel(move, `${joinNames(status)} stays on ${status.from}: the move was called off`);
  const obstacle = findMoveObstacle(move);
  if (obstacle?.isHandedOver) return planFailure(move, obstacle.message);
  if (obstacle !== undefined) return cancel(move, obstacle.message);
  if (!status.byArchive && move.members.some((member) => isHandedOver(move, member)))
    return wait(move, `${status.to} is taking ${joinNames(status)} over`);
  return planPhase({ ...move, order, unchangedMs, isStored: facts.isStored });
}

export function isStatusOf(order: MoveOrder, status: MoveStatus | undefined): boolean {
  return order.id === status?.id && order.to === status.to;
}

function planStart({ fleet, volume, isStored }: MoveFacts, order: MoveOrder): MoveStep {
  const members = listMovingVolumes(fleet, volume, order).moving;
  const from = boardOf(volume) ?? "";
  const note = order.archive === "Always" ? undefined : findNeedForArchive(members, isStored);
  const status: MoveStatus = {
    id: order.id,
    from,
    to: order.to,
    phase: "Preparing",
    message: `preparing the move to ${order.to}`,
    namespace: volume.spec.claimRef?.namespace ?? "",
    volumes: members.map((member) => ({ name: member.volume.metadata.name, claim: member.claim?.metadata.name })),
    pods: [],
    byArchive: order.archive === "Always" || note !== undefined,
    note: note && `${note}: the pods stop for the whole copy`,
  };
  const refuse = (message: string): MoveStep => ({
    actions: [],
    status: { ...status, phase: "Failed", message, note: undefined },
  });
  if (from === "")
    return refuse(`persistentvolume ${volume.metadata.name} was created by hand: copy its data yourself`);
  if (from === order.to) return refuse(`the volume is on ${from} already`);
  const [bound] = members.flatMap(({ claim }) => (claim && explainOtherBoard(claim, order.to)) ?? []);
  if (bound !== undefined) return refuse(bound);
  if (fleet.volumes.some((other) => other.metadata.name !== volume.metadata.name && movesAny(other, status)))
    return refuse(`another move has ${joinNames(status)}: wait until it has ended`);
  if (note !== undefined && order.archive === "Never")
    return refuse(`${note}, and a move through a voter needs the ClusterRole cluster-admin`);
  return { actions: [{ type: "checkPods", pods: listPodsOf(fleet, members) }], status };
}

function findNeedForArchive(members: readonly Member[], isStored: boolean): string | undefined {
  const isClaimless = members.some(({ claim }) => claim === undefined);
  return isClaimless && !isStored ? "the leader cannot copy a volume without a claim" : undefined;
}

function movesAny({ metadata, spec, status: { move } }: PersistentVolume, { volumes }: MoveStatus): boolean {
  const isNew = spec.move !== undefined && !isStatusOf(spec.move, move);
  const names = [...(isNew ? [metadata] : []), ...(move && isMoveUnderWay(move) ? move.volumes : [])];
  return names.some(({ name }) => volumes.some((own) => own.name === name));
}

function planPhase(move: OrderedMove): MoveStep {
  const { status, members, unchangedMs } = move;
  // A killed command of an earlier release leaves its hold behind, which would stop the copying of the whole group.
  const abandoned = members.filter((member) => holdOf(member)?.purpose.type === "move");
  if (status.phase === "Preparing" && abandoned.length > 0)
    return { actions: [{ type: "release", members: abandoned }], status };
  const taken = members.find((member) => holdOf(member) !== undefined && !isHeld(move, member))?.claim;
  const message = taken && describeHold(taken);
  if (message !== undefined) {
    const isStopped = status.phase === "Stopping" || status.phase === "Sending";
    const isLate = status.message === message && unchangedMs > answerMsMax;
    return isStopped || isLate ? cancel(move, message) : wait(move, message);
  }
  switch (status.phase) {
    case "Preparing":
      return planRequest(move);
    case "Requesting":
      return planAnswer(move);
    case "Copying":
      return planCopy(move);
    case "Copied":
      return move.order.paused ? wait(move, `waiting to evict the pods of ${joinNames(status)}`) : planHold(move);
    case "Stopping":
      return planStop(move);
    default:
      return planLastPass(move);
  }
}

function planRequest(move: OrderedMove): MoveStep {
  const { status, members } = move;
  if (status.byArchive) return { actions: [withdraw(move)], status: { ...status, phase: "Copied" } };
  // The verification of an earlier move may be weeks old, so a request without this move's ID must end first.
  const isVerifiedBefore =
    findVerification(move) === forMove &&
    members.some((one) => reportOn(move, status.to, one)?.copy?.verified?.includes(forMove));
  if (isVerifiedBefore && move.unchangedMs < answerMsMax) return { actions: [withdraw(move)], status };
  return {
    actions: [{ type: "request", members }],
    status: { ...status, phase: "Requesting", message: describeCopying(status) },
  };
}

function planAnswer(move: OrderedMove): MoveStep {
  const { status, members, order, unchangedMs } = move;
  const { from, to } = status;
  const isPlanned = members.every(({ volume }) => getCopyPlan(volume)?.moveTo === to);
  const boards = [from, to].filter((board) => members.some((member) => !reportOn(move, board, member)));
  if (isPlanned && boards.length === 0)
    return { actions: [], status: { ...status, phase: "Copying", message: describeCopying(status) } };
  // A prompt answer costs no write of the status.
  if (status.message === describeCopying(status) && unchangedMs <= answerMsMax) return wait(move, status.message);
  // The boards have the feature, but the leader for which a command stands in may plan no copies.
  if (!isPlanned && !move.isStored && order.archive !== "Never") {
    const note = "the leader does not answer, as with an earlier release: the pods stop for the whole copy";
    return { actions: [], status: { ...status, phase: "Preparing", byArchive: true, note } };
  }
  const silent = isPlanned ? boards.join(" and ") : "the leader";
  return unchangedMs > silenceMsMax
    ? cancel(move, `${silent} did not answer the request for a copy: see \`bramble status\``)
    : wait(move, `waiting for ${silent} to answer the request for a copy`);
}

/** Returns the request under which the new board verifies its copy for this move. */
function findVerification({ fleet, status, isStored }: OrderedMove): string {
  const target = findNode(fleet, status.to);
  return isStored && target && declaresFeature(target, "NamedAnswers") ? forMoveWithId(status.id) : forMove;
}

function planCopy(move: OrderedMove): MoveStep {
  const { status, members } = move;
  const isCopied = (member: Member) => {
    const copy = reportOn(move, status.to, member)?.copy;
    return (
      copy?.epoch === getCopyPlan(member.volume)?.epoch && !copy?.isStale && isVerified(copy, findVerification(move))
    );
  };
  if (members.every(isCopied)) return { actions: [], status: { ...status, phase: "Copied" } };
  return planRepair(move) ?? wait(move, describeCopying(status));
}

/** Gives the new board some time to repair damage that it has found after its verification. */
function planRepair(move: OrderedMove): MoveStep | undefined {
  const { from, to, message } = move.status;
  for (const member of move.members) {
    const { damage, verified } = reportOn(move, to, member)?.copy ?? {};
    if (damage === undefined || !verified?.includes(forMove)) continue;
    const repairing = `repairing the copy of ${nameOf(member)} on ${to}`;
    if (message !== repairing || move.unchangedMs <= slowAnswerMsMax) return wait(move, repairing);
    const cause = `its copy on ${to} stays damaged (${damage}): check that board's disk`;
    return cancel(move, `${nameOf(member)} stays on ${from}: ${cause}`);
  }
  return undefined;
}

/** Notes the pods to stop. Their successors wait for the claims, and must not be stopped again and again. */
function planHold({ fleet, status, members }: Move): MoveStep {
  const pods = listPodsOf(fleet, members);
  return {
    actions: [
      { type: "checkPods", pods },
      { type: "hold", members },
    ],
    status: {
      ...status,
      phase: "Stopping",
      message: `stopping the pods of ${joinNames(status)}`,
      pods: pods.map(({ metadata: { name, uid = "" } }) => ({ name, uid, stopped: false })),
    },
  };
}

function planStop(move: OrderedMove): MoveStep {
  const { fleet, status, members, order } = move;
  if (!members.every((member) => isHeld(move, member))) return planHold(move);
  const running = listPodsOf(fleet, members).filter((pod) => status.pods.some(({ uid }) => uid === pod.metadata.uid));
  const pods = status.pods.map((pod) => ({ ...pod, stopped: !running.some((one) => one.metadata.uid === pod.uid) }));
  if (running.length === 0) {
    const message = `sending ${status.byArchive ? "all data" : "the last changes"} of ${joinNames(status)} to ${status.to}`;
    return { actions: [], status: { ...status, pods, phase: "Sending", message } };
  }
  const actions = running.flatMap((pod): MoveAction[] => {
    const isAway = order.force && pod.spec.nodeName !== undefined && !isConnected(move, pod.spec.nodeName);
    const isStopping = isAway ? pod.metadata.deletionGracePeriodSeconds === 0 : pod.metadata.deletionTimestamp;
    return isStopping ? [] : [{ type: "stopPod", pod, isAway }];
  });
  const message = `waiting for the end of the pods ${running.map(({ metadata }) => metadata.name).join(", ")}`;
  return { actions, status: { ...status, pods, message } };
}

function planLastPass(move: OrderedMove): MoveStep {
  const { status, members } = move;
  const isLate = !status.byArchive && move.unchangedMs > slowAnswerMsMax;
  const used = members.find((one) => !isHeld(move, one) || (isLate && getCopyPlan(one.volume)?.stage !== "lastPass"));
  if (used !== undefined)
    return cancel(move, `${nameOf(used)} is still in use, or another command has released it: try again`);
  if (!status.byArchive) return planRepair(move) ?? wait(move, status.message);
  return { actions: [{ type: "sendArchives", members: members.filter((one) => !isHandedOver(move, one)) }], status };
}

function hasArrived(move: Move): boolean {
  const isThere = (member: Member) =>
    isHandedOver(move, member) && (move.status.byArchive || getCopyPlan(member.volume)?.takeover === undefined);
  return move.members.length > 0 && move.members.every(isThere);
}

function planArrival(move: Move): MoveStep {
  const { status, members } = move;
  return {
    actions: [withdraw(move), release(move), { type: "removeOld", members: status.byArchive ? members : [] }],
    status: {
      ...status,
      phase: "Moved",
      message: `${joinNames(status)} has moved from ${status.from} to ${status.to}`,
    },
  };
}

/** Withdraws the requests in a step of its own, so that no late step of the copy plan affects a running pod. */
function planCancellation(move: Move): MoveStep {
  const { status, members } = move;
  if (members.some((member) => isRequested(move, member))) return { actions: [withdraw(move)], status };
  const handedOver = members.filter((member) => isHandedOver(move, member));
  if (handedOver.length === 0) return planFailure(move, status.message);
  if (status.byArchive) return { actions: [{ type: "giveBack", members: handedOver }], status };
  return planFailure(move, `too late to stop: ${joinNames(status)} has been handed to ${status.to}, with all its data`);
}

function planFailure(move: Move, message: string): MoveStep {
  return { actions: [withdraw(move), release(move)], status: { ...move.status, phase: "Failed", message } };
}

function cancel({ status }: Move, message: string): MoveStep {
  return { actions: [], status: { ...status, phase: "Cancelling", message } };
}

function wait({ status }: Move, message: string): MoveStep {
  return { actions: [], status: { ...status, message } };
}

function withdraw(move: Move): MoveAction {
  return { type: "withdraw", members: move.members.filter((member) => isRequested(move, member)) };
}

function release(move: Move): MoveAction {
  return { type: "release", members: move.members.filter((member) => isHeld(move, member)) };
}

function holdOf({ claim }: Member): Hold | undefined {
  return claim && readHold(claim);
}

/** A hold without an owner counts too: a released leader may have begun the move, or a released voter dropped the owner. */
export function isHeldForMove(claim: PersistentVolumeClaim, { id, to }: Pick<MoveStatus, "id" | "to">): boolean {
  return isHeldBy(readHold(claim), id, [formatMoveReason(to)]);
}

/** Whether no pod can begin to use the volume, because of this move or because it has no claim. */
function isHeld({ status }: Move, member: Member): boolean {
  return member.claim === undefined || isHeldForMove(member.claim, status);
}

function describeCopying(status: MoveStatus): string {
  return `copying ${joinNames(status)} to ${status.to} and verifying it`;
}

function joinNames({ volumes }: MoveStatus): string {
  return volumes.map(({ name, claim }) => claim ?? name).join(", ");
}
