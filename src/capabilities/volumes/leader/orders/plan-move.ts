/** Decides the next step of a move. The copy plan does the copying; this asks for it, stops the pods, and cleans up. Pure. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { isMoveUnderWay, isStatusOf, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { explainOtherBoard } from "#api/rules/volumes/per-board-claims.ts";
import { describeHold, holdReasons, readHold } from "../../contract/claim-holds.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { forMove, forMoveWithId, isVerified } from "../../contract/copy-verification.ts";
import { moveToAnnotation, moveWithAnnotation } from "../../contract/volume-names.ts";
import { boardOf, listPodsOf, type Member, nameOf } from "./fleet-state.ts";
import { findMoveObstacle, isHandedOver, isRequested, type Move, readMove, reportOn } from "./move-obstacles.ts";
import { listMovingVolumes } from "./moving-volumes.ts";
import {
  advance,
  afterCheck,
  beginStop,
  cancel,
  type Deed,
  type Facts,
  isHeld,
  orCancel,
  planStop,
  release,
  type Step,
  type Writers,
  wait,
} from "./step.ts";

interface MoveFacts extends Facts {
  /** The date, which a hold shows. */
  readonly now: string;
}

interface OrderedMove extends Move {
  readonly order: MoveOrder;
  readonly now: string;
}

type MoveStep = Step<MoveStatus>;

/** The time for another order to release a claim, and for a prompt answer of the boards. */
const answerMsMax = 20_000;
/** The time for the last pass to begin, or for a repair. */
const slowAnswerMsMax = 60_000;
/** A move fails if a board that is Ready does not answer for this long. The pods run meanwhile. */
const silenceMsMax = 300_000;

/** Returns undefined if the volume has neither a new order nor a move under way. */
export function planMove(volume: PersistentVolume, facts: MoveFacts): MoveStep | undefined {
  const order = volume.spec.move;
  const status = volume.status.move;
  const isOrdered = order !== undefined && isStatusOf(order, status);
  if (status === undefined || !isMoveUnderWay(status))
    return order === undefined || isOrdered ? undefined : planStart(volume, facts, order);
  const move = readMove(facts, status);
  if (hasArrived(move)) return planArrival(move);
  if (status.phase === "Cancelling") return planCancellation(move);
  if (!isOrdered) return cancel(move, `${joinClaims(status)} stays on ${status.from}: the move was called off`);
  const obstacle = findMoveObstacle(move);
  if (obstacle?.isHandedOver) return planFailure(move, obstacle.message);
  if (obstacle !== undefined) return cancel(move, obstacle.message);
  if (!status.byArchive && move.members.some((member) => isHandedOver(move, member)))
    return advance(move, { message: `${status.to} is taking ${joinClaims(status)} over` });
  return orCancel(planPhase({ ...move, order, now: facts.now }));
}

/** A drain evicts the pods of its move itself, so that their disruption budgets count. */
export function awaitsEvictions({ paused, drain }: MoveOrder): boolean {
  return paused && drain !== undefined;
}

function planStart(volume: PersistentVolume, facts: MoveFacts, order: MoveOrder): MoveStep {
  const { fleet } = facts;
  const members = listMovingVolumes(fleet, volume, order);
  const from = boardOf(volume) ?? "";
  const status: MoveStatus = {
    id: order.id,
    from,
    to: order.to,
    phase: "Preparing",
    message: `preparing the move to ${order.to}`,
    namespace: volume.spec.claimRef?.namespace ?? "",
    volumes: members.map((member) => ({ name: member.volume.metadata.name, claim: member.claim?.metadata.name })),
    pods: [],
    byArchive: order.archive === "Always",
    note: undefined,
  };
  const refuse = (message: string): MoveStep => ({ actions: [], status: { ...status, phase: "Failed", message } });
  if (from === "")
    return refuse(`persistentvolume ${volume.metadata.name} was created by hand: copy its data yourself`);
  if (from === order.to) return refuse(`the volume is on ${from} already`);
  const [bound] = members.flatMap(({ claim }) => (claim && explainOtherBoard(claim, order.to)) ?? []);
  if (bound !== undefined) return refuse(bound);
  if (fleet.volumes.some((other) => other.metadata.name !== volume.metadata.name && movesAny(other, status)))
    return refuse(`another move has ${joinClaims(status)}: wait until it has ended`);
  return afterCheck(findWriters({ ...facts, status, members, order }), { actions: [], status });
}

function movesAny({ metadata, spec, status: { move } }: PersistentVolume, { volumes }: MoveStatus): boolean {
  const isNew = spec.move !== undefined && !isStatusOf(spec.move, move);
  const names = [...(isNew ? [metadata] : []), ...(move && isMoveUnderWay(move) ? move.volumes : [])];
  return names.some(({ name }) => volumes.some((own) => own.name === name));
}

function findWriters({ fleet, members, order }: OrderedMove): Writers {
  const mayStop = !order.paused || awaitsEvictions(order);
  return { pods: listPodsOf(fleet, members), force: order.force, mayStop, board: order.to };
}

function planPhase(move: OrderedMove): MoveStep {
  const { status } = move;
  const foreign = listUnheld(move).filter((claim) => readHold(claim) !== undefined);
  // No other move has these volumes, so such a hold has outlasted its move.
  const abandoned = foreign.filter((claim) => readHold(claim)?.purpose?.type === "move");
  if (status.phase === "Preparing" && abandoned.length > 0)
    return advance(
      move,
      {},
      abandoned.map((claim) => ({ type: "setHold", claim })),
    );
  const isStopped = status.phase === "Stopping" || status.phase === "Sending";
  const taken = foreign[0] && describeHold(foreign[0]);
  if (taken !== undefined)
    return isStopped || move.waitedMs("hold") > answerMsMax ? cancel(move, taken) : wait(move, "hold", taken);
  const [lost] = isStopped ? listUnheld(move) : [];
  if (lost !== undefined)
    return cancel(move, `${joinClaims(status)} stays on ${status.from}: the hold of ${lost.metadata.name} was removed`);
  switch (status.phase) {
    case "Preparing":
      return planRequest(move);
    case "Requesting":
      return planAnswer(move);
    case "Copying":
      return planCopy(move);
    case "Copied":
      return planHold(move);
    case "Stopping": {
      const message = `sending ${status.byArchive ? "all data" : "the last changes"} of ${joinClaims(status)} to ${status.to}`;
      return planStop(move, findWriters(move), { phase: "Sending", message });
    }
    default:
      return planLastPass(move);
  }
}

function planRequest(move: OrderedMove): MoveStep {
  const { status, members } = move;
  if (status.byArchive) return advance(move, { phase: "Copied" }, withdraw(move));
  const along = members.length > 1 ? members.map(nameOf).join() : null;
  const annotations = { [moveToAnnotation]: status.to, [moveWithAnnotation]: along };
  const requests = members.map(({ volume }): Deed => ({ type: "annotate", volume, annotations }));
  return advance(move, { phase: "Requesting", message: describeCopying(status) }, requests);
}

function planAnswer(move: OrderedMove): MoveStep {
  const { status, members } = move;
  const { from, to } = status;
  const isPlanned = members.every(({ volume }) => getCopyPlan(volume)?.moveTo === to);
  const boards = [from, to].filter((board) => members.some((member) => !reportOn(move, board, member)));
  if (isPlanned && boards.length === 0) return advance(move, { phase: "Copying", message: describeCopying(status) });
  const silent = isPlanned ? boards.join(" and ") : "the leader";
  const waitedMs = move.waitedMs("answer");
  if (waitedMs > silenceMsMax)
    return cancel(move, `${silent} did not answer the request for a copy: see \`bramble status\``);
  // A prompt answer costs no write of the status.
  return wait(
    move,
    "answer",
    waitedMs > answerMsMax ? `waiting for ${silent} to answer the request for a copy` : undefined,
  );
}

/** The verification of an earlier move may be weeks old, so only the one under this move's ID counts. */
function planCopy(move: OrderedMove): MoveStep {
  const { status, members } = move;
  const isCopied = (member: Member) => {
    const copy = reportOn(move, status.to, member)?.copy;
    return (
      copy?.epoch === getCopyPlan(member.volume)?.epoch && !copy?.isStale && isVerified(copy, forMoveWithId(status.id))
    );
  };
  if (members.every(isCopied)) return advance(move, { phase: "Copied" });
  return planRepair(move) ?? advance(move, { message: describeCopying(status) });
}

/** Gives the new board some time to repair damage that it has found after its verification. */
function planRepair(move: OrderedMove): MoveStep | undefined {
  const { from, to } = move.status;
  for (const member of move.members) {
    const { damage, verified } = reportOn(move, to, member)?.copy ?? {};
    if (damage === undefined || !verified?.includes(forMove)) continue;
    const repair = `repair/${nameOf(member)}`;
    if (move.waitedMs(repair) <= slowAnswerMsMax)
      return wait(move, repair, `repairing the copy of ${nameOf(member)} on ${to}`);
    const cause = `its copy on ${to} stays damaged (${damage}): check that board's disk`;
    return cancel(move, `${nameOf(member)} stays on ${from}: ${cause}`);
  }
  return undefined;
}

function planHold(move: OrderedMove): MoveStep {
  const { status, order, now } = move;
  if (awaitsEvictions(order)) return advance(move, { message: `waiting to evict the pods of ${joinClaims(status)}` });
  const by = order.drain === undefined ? order.by : `the drain of ${order.drain}`;
  const hold = { ...holdReasons.move(status.to), owner: { id: status.id, by, since: now } };
  const holds = listUnheld(move).map((claim): Deed => ({ type: "setHold", claim, hold }));
  const writers = findWriters(move);
  return holds.length > 0
    ? afterCheck(writers, advance(move, {}, holds))
    : beginStop(status, writers, joinClaims(status));
}

function planLastPass(move: OrderedMove): MoveStep {
  const { status, members } = move;
  if (status.byArchive) {
    const left = members.filter((member) => !isHandedOver(move, member));
    return advance(move, {}, [{ type: "sendArchives", members: left, move: status }]);
  }
  const used = members.find(({ volume }) => getCopyPlan(volume)?.stage !== "lastPass");
  if (used === undefined) return planRepair(move) ?? advance(move, {});
  if (move.waitedMs("lastPass") <= slowAnswerMsMax) return wait(move, "lastPass");
  return cancel(move, `${nameOf(used)} is still in use: try again`);
}

function hasArrived(move: Move): boolean {
  const isThere = (member: Member) =>
    isHandedOver(move, member) && (move.status.byArchive || getCopyPlan(member.volume)?.takeover === undefined);
  return move.members.length > 0 && move.members.every(isThere);
}

function planArrival(move: Move): MoveStep {
  const { status, members } = move;
  const { from, to, byArchive } = status;
  const removals = byArchive ? members.map(({ volume }): Deed => ({ type: "removeOld", volume, board: from })) : [];
  const message = `${joinClaims(status)} has moved from ${from} to ${to}`;
  return advance(move, { phase: "Moved", message }, [...withdraw(move), ...release(move, members), ...removals]);
}

/** Withdraws the requests in a step of its own, so that no late step of the copy plan affects a running pod. */
function planCancellation(move: Move): MoveStep {
  const { status, members } = move;
  if (members.some((member) => isRequested(move, member))) return advance(move, {}, withdraw(move));
  const handedOver = members.filter((member) => isHandedOver(move, member));
  if (handedOver.length === 0) return planFailure(move, status.message);
  if (status.byArchive)
    return advance(
      move,
      {},
      handedOver.map(({ volume }) => ({ type: "assign", volume, board: status.from })),
    );
  return planFailure(
    move,
    `too late to stop: ${joinClaims(status)} has been handed to ${status.to}, with all its data`,
  );
}

function planFailure(move: Move, message: string): MoveStep {
  return advance(move, { phase: "Failed", message }, [...withdraw(move), ...release(move, move.members)]);
}

function withdraw(move: Move): Deed[] {
  const annotations = { [moveToAnnotation]: null, [moveWithAnnotation]: null };
  const requested = move.members.filter((member) => isRequested(move, member));
  return requested.map(({ volume }) => ({ type: "annotate", volume, annotations }));
}

/** Lists the claims that this move does not hold. A retained volume has none, so no pod can begin to use it. */
function listUnheld(move: Move) {
  return move.members.flatMap(({ claim }) => (claim === undefined || isHeld(move, claim) ? [] : claim));
}

function describeCopying(status: MoveStatus): string {
  return `copying ${joinClaims(status)} to ${status.to} and verifying it`;
}

function joinClaims({ volumes }: MoveStatus): string {
  return volumes.map(({ name, claim }) => claim ?? name).join(", ");
}
