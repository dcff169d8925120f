/**
 * Decides the next plan of a volume's copies: which board has the volume, which keep copies, and how a move or a
 * promotion goes on. Each step is one write of the PersistentVolume, so that another leader can continue after any of
 * them.
 */

import { formatTime } from "#api/meta/time.ts";
import { unreachable } from "#lib/assert.ts";
import { type CopyPlan, createInitialPlan, type FormerBoard, staleAfterMs } from "../../contract/copy-plan.ts";
import { forMove, isVerified } from "../../contract/copy-verification.ts";
import {
  assertPossible,
  type CopyingState,
  copyingStateOf,
  isTakingOver,
  stateOf,
  type Takeover,
  type VolumeState,
} from "../../contract/volume-state.ts";
import { mustAskStandby } from "./adoption.ts";
import { getCopyDamage, moveRefusalReason } from "./damage.ts";
import {
  answerMsMax,
  boardOfflineMs,
  type CopyFacts,
  findBoardWithUnreadableReport,
  getReport,
  isReady,
  isSourceAvailable,
  keepersWithCompleteCopy,
} from "./facts.ts";
import {
  areCopiesFromSameMoment,
  claimNames,
  findBoardToGoBackTo,
  groupIntervalMs,
  hasPlan,
  listPromotedAlong,
  listSiblingsNamed,
  listTiedVolumes,
  type Member,
  planCopyGroup,
} from "./group.ts";
import { keeperLostAfterMs, planKeepers } from "./keepers.ts";
import { findBoardWithNewestCopy, findPromotionCandidates, msUntilPromotion } from "./promotion.ts";
import { findBoardWithOutdatedPromotion, isStandbyOverruled, judgeSitePromotion, planStandby } from "./standby.ts";

/** The timeout for turning a copy into the volume. The volume then returns to its old board, if that is online. */
const takeoverMsMax = 60_000;

export interface CopyNews {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

export interface CopyStep {
  /** The next plan. Its `source` is also written to the volume's board label. */
  readonly plan: CopyPlan;
  /** True if the user's request for a move or promotion is done or refused, and so must be removed. */
  readonly endsRequests?: boolean;
  readonly news?: CopyNews;
}

export interface CopyDecision extends CopyStep {
  /** Old data that boards have put aside. Create a volume and a claim for each before writing `plan`, which omits them. */
  readonly asides: readonly FormerBoard[];
  /** The delay after which the decision may change without any event. */
  readonly recheckMs: number | undefined;
}

/** Returns the next plan; undefined if the volume has never needed one, or while a report cannot be read. */
export function planCopies(facts: CopyFacts): CopyDecision | undefined {
  const { settings, moveTo, promoteTo, isDeleted } = facts;
  const isAsked = settings.copies > 0 || (moveTo ?? promoteTo) !== undefined;
  if (facts.plan === undefined && (isDeleted || !isAsked)) return undefined;
  // An unreadable report stops planning, except for a promotion: a copy with a readable report can be used.
  const isPromoted = promoteTo !== undefined || (facts.plan !== undefined && isTakingOver(facts.plan));
  if (findBoardWithUnreadableReport(facts) !== undefined && !isPromoted) return undefined;
  const { mayBeEmpty, copies, boards, promoteAfterMs } = settings;
  const asked = { copies, boards, promoteAfterMs };
  const intervalMs = groupIntervalMs(facts);
  const before = { ...(facts.plan ?? createInitialPlan(facts.board)), intervalMs, mayBeEmpty, asked };
  const step = isDeleted ? planDeletion(before) : planSourceBoard(facts, before);
  const isDone = ({ board, epoch }: FormerBoard) => (getReport(facts, board).cleared ?? 0) >= epoch;
  const { former } = step.plan;
  const left = isDeleted && facts.isRetained ? [] : former.filter((entry) => !isDone(entry));
  const moveId = step.plan.moveTo === undefined ? undefined : facts.moveId;
  const withStandby = { ...step.plan, moveId, standby: planStandby(facts, step.plan) };
  const withKeepers = { ...withStandby, ...planKeepers(facts, withStandby), former: left };
  const plan = { ...withKeepers, group: planCopyGroup(facts, withKeepers) };
  assertPossible(plan);
  const asides = former.filter((entry) => isDone(entry) && getReport(facts, entry.board).aside?.includes(entry.epoch));
  return { ...step, plan, asides, recheckMs: msUntilRecheck(facts, plan) };
}

function planDeletion(plan: CopyPlan): CopyStep {
  return { plan: { ...plan, takeover: undefined, stage: undefined, moveTo: undefined } };
}

function planSourceBoard(facts: CopyFacts, plan: CopyPlan): CopyStep {
  if (facts.board !== plan.source) return { plan: planSourceFromLabel(facts, plan), endsRequests: true };
  return planState(facts, plan) ?? planPromotion(facts, plan) ?? planMove(facts, plan) ?? planWithoutMove(facts, plan);
}

/** Follows what has happened in the volume's state. Only if nothing has are requests for a promotion or move looked at. */
function planState(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  const state = stateOf(plan);
  switch (state.name) {
    case "serving":
    case "held":
      return planSitePromotion(facts, plan);
    case "lastPass":
    case "choosing":
      return planMoveWithGroup(facts, plan, state) ?? planSitePromotion(facts, plan);
    case "takingOver":
      return planMoveWithGroup(facts, plan, state.meanwhile) ?? planTakeover(facts, plan, state.takeover);
    default:
      return unreachable(state);
  }
}

/** Updates the plan after a command has changed the board label. If the old board is online, the command cleans it up. */
function planSourceFromLabel(facts: CopyFacts, plan: CopyPlan): CopyPlan {
  const next = withSource(facts, plan, facts.board);
  const isLeftBehind = !isReady(facts, plan.source) || isTakingOver(plan);
  const left = isLeftBehind ? [{ board: plan.source, epoch: next.epoch, fate: "aside" as const }] : [];
  return { ...next, former: [...next.former.filter(({ board }) => board !== facts.board), ...left] };
}

/** Moves or promotes this volume to the board that another volume of its group has just changed to. */
function planMoveWithGroup(facts: CopyFacts, plan: CopyPlan, state: CopyingState): CopyStep | undefined {
  const isAhead = ({ source, takeover }: CopyPlan) =>
    takeover?.along?.includes(facts.claim) === true && keepersWithCompleteCopy(facts, plan).includes(source);
  const first = listTiedVolumes(facts)
    .filter(hasPlan)
    .find((sibling) => isAhead(sibling.plan));
  if (first === undefined) return undefined;
  const { source, takeover } = first.plan;
  const along = [first.claim, ...(takeover?.along ?? [])].filter((claim) => claim !== facts.claim);
  if (state.name === "choosing") return buildPromotionStep(facts, plan, source, along);
  return isLastPassTo(state, source) ? buildMoveStep(facts, plan, source, along) : undefined;
}

/** Completes or undoes a change of board, for the whole group alike. Until then the old board keeps its data. */
function planTakeover(facts: CopyFacts, plan: CopyPlan, takeover: Takeover): CopyStep | undefined {
  const { source } = plan;
  const { from, along = [], epochs = {} } = takeover;
  const siblings = listSiblingsNamed(facts, along);
  // Follow a volume that has gone back. Otherwise the pod could later start with data from two moments.
  const goneBack = siblings.find((one) => one.plan.source === from && one.plan.epoch > (epochs[one.claim] ?? Infinity));
  if (from !== undefined && goneBack !== undefined)
    return buildGoingBackStep(
      facts,
      plan,
      from,
      `${goneBack.claim}, a claim of the same application, is on ${from} again`,
    );
  const hasEnded = (member: Member) => member.plan.source === source && !isTakingOver(member.plan);
  const hasTaken = (member: Member) =>
    hasEnded(member) || (member.plan.source === source && getReport(member, source).took === member.plan.epoch);
  const isLate = facts.roundMs >= takeoverMsMax;
  const own = { ...facts, plan };
  const hasWayBack = from !== undefined && facts.boards.has(from) && findBoardToGoBackTo(own, siblings) === from;
  const mayEndAlone = isLate && !hasWayBack && isReady(facts, source);
  const hanging = [own, ...(mayEndAlone ? [] : siblings)].find((one) => !hasTaken(one));
  if (hanging === undefined) {
    // The pods on other boards are being deleted. No pod starts here before they are gone.
    const isAlone = facts.usedOn.every((board) => board === source);
    // Keep the old directory if the new board has failed to take another claim: its disk may be faulty.
    const former = siblings.every(hasTaken) ? plan.former : plan.former.map(withDataPutAside);
    return isAlone ? { plan: { ...plan, takeover: undefined, former } } : undefined;
  }
  if (!hasWayBack || !isReady(facts, from) || !isLate) return undefined;
  const { problem = "it has not answered" } = getReport(hanging, source);
  const copy = hanging.volume === facts.volume ? "its copy" : `its copy of ${hanging.claim}`;
  return buildGoingBackStep(facts, plan, from, `${source} has not turned ${copy} into the volume (${problem})`);
}

/** Plans the return to the previous board, which has the newest data because no pod runs during a takeover. */
function buildGoingBackStep(facts: CopyFacts, plan: CopyPlan, from: string, cause: string): CopyStep {
  const message = `${cause}, so the volume stays on ${from}`;
  return {
    plan: planSourceFromLabel({ ...facts, board: from }, plan),
    news: { type: "Warning", reason: "TakeoverFailed", message },
  };
}

/** Adopts the promotion that a standby has made without the leader, or has its data put aside. */
function planSitePromotion(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  const verdict = judgeSitePromotion(facts, plan);
  if (verdict === "wait") return { plan };
  const copyEpochOn = (keeper: string) => getReport(facts, keeper).copy?.epoch ?? 0;
  const switchTo = (source: string, other: string, mayHaveCopiedOther: (keeper: string) => boolean): CopyPlan => {
    const next = withSource(facts, plan, source);
    // Even a recent copy of the data on `other` lacks the source's writes since the standby's promotion.
    const behind = [...plan.behind, ...plan.keepers.filter(mayHaveCopiedOther)];
    return { ...next, behind, former: [...next.former, { board: other, epoch: next.epoch, fate: "aside" }] };
  };
  if (verdict === "adopt" && plan.standby !== undefined) {
    const message = `the standby ${plan.standby.board} has promoted its copy, which replaces the volume on ${plan.source}`;
    return {
      plan: switchTo(plan.standby.board, plan.source, (keeper) => copyEpochOn(keeper) <= plan.epoch),
      endsRequests: facts.promoteTo !== undefined,
      news: { type: "Warning", reason: "PromotedByStandby", message },
    };
  }
  const outdated = findBoardWithOutdatedPromotion(facts, plan);
  if (outdated === undefined) return undefined;
  const message = `${outdated} had promoted its copy as a standby, but the fleet has gone on with the volume on ${plan.source}, so ${outdated} puts its data aside`;
  const mayHaveCopiedOutdated = (keeper: string) =>
    !isReady(facts, keeper) || [0, getReport(facts, outdated).promoted?.epoch].includes(copyEpochOn(keeper));
  return {
    plan: switchTo(plan.source, outdated, mayHaveCopiedOutdated),
    news: { type: "Warning", reason: "PromotionOutdated", message },
  };
}

function planPromotion(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  if (isStandbyOverruled(facts, plan)) {
    const message = `the claim goes on with the volume on ${plan.source}. If the standby ${plan.standby?.board} has newer data, it puts that aside`;
    return { plan, endsRequests: true, news: { type: "Warning", reason: "StandbyOverruled", message } };
  }
  // The request for another claim of the group has already promoted this copy.
  if (facts.promoteTo === plan.source) return { plan, endsRequests: true };
  const { boards, obstacle = "it is offline, or has no complete copy" } = findPromotionCandidates(facts, plan);
  if (boards.length === 0 && facts.promoteTo !== undefined) {
    const message = `the copy on ${facts.promoteTo} cannot be promoted: ${obstacle}`;
    return { plan, endsRequests: true, news: { type: "Warning", reason: "PromotionRefused", message } };
  }
  if (boards.length === 0 && !mustAskStandby(facts, plan)) return undefined;
  if (copyingStateOf(plan).name !== "choosing") return { plan: withStage({ ...plan, moveTo: undefined }, "choosing") };
  const board = findBoardWithNewestCopy(facts, plan, boards);
  if (board === undefined) return { plan };
  return buildPromotionStep(
    facts,
    plan,
    board,
    listPromotedAlong(facts, board).map(({ claim }) => claim),
  );
}

function buildPromotionStep(facts: CopyFacts, plan: CopyPlan, board: string, along: readonly string[]): CopyStep {
  const damage = getCopyDamage(facts, board);
  const time = formatTime(getReport(facts, board).copy?.time ?? 0);
  const siblings = listSiblingsNamed(facts, along);
  const moment = areCopiesFromSameMoment([facts, ...siblings], board)
    ? "whose copy is from the same time"
    : "whose copy may be from another time";
  const message = [
    `the copy on ${board} replaces the volume on ${plan.source}; it has everything up to ${time}`,
    damage === undefined ? "" : `, but is damaged (${damage})`,
    siblings.length === 0 ? "" : `. It is promoted together with ${claimNames(siblings)}, ${moment}`,
  ].join("");
  return {
    plan: planHandover(facts, plan, board, "aside", along),
    endsRequests: true,
    news: { type: "Warning", reason: "Promoted", message },
  };
}

function planMove(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  const { moveTo, moveWith = [] } = facts;
  if (moveTo === undefined) return undefined;
  if (moveTo === plan.source || !facts.boards.has(moveTo))
    return { ...planWithoutMove(facts, plan), endsRequests: true };
  const own = { ...facts, plan };
  if (facts.isBehind)
    return refuseMove(facts, plan, `${plan.source} may lack the newest data: see the claim's conditions first`);
  if (!isStoppedForMove(own, moveTo)) return { plan: { ...planWithoutMove(facts, plan).plan, moveTo } };
  if (!isLastPassTo(stateOf(plan), moveTo))
    return { plan: { ...plan, moveTo, stage: "lastPass", round: plan.round + 1 } };
  const refusal = moveRefusalReason(facts, plan, moveTo);
  if (refusal !== undefined) return refuseMove(facts, plan, refusal);
  const siblings = listTiedVolumes(facts).filter(({ claim, board }) => moveWith.includes(claim) && board !== moveTo);
  // The standby may have newer data. An offline one holds up no move: its pod has ended on the source.
  if (plan.standby !== undefined && isReady(facts, plan.standby.board)) return { plan };
  if (![own, ...siblings].every((member) => hasPlan(member) && hasReceivedLastPass(member, moveTo))) return { plan };
  return buildMoveStep(
    facts,
    plan,
    moveTo,
    siblings.map(({ claim }) => claim),
  );
}

function isLastPassTo(state: VolumeState, board: string): boolean {
  return state.name === "lastPass" && state.moveTo === board;
}

function refuseMove(facts: CopyFacts, plan: CopyPlan, message: string): CopyStep {
  const news = { type: "Warning", reason: "MoveRefused", message } as const;
  return { ...planWithoutMove(facts, plan), endsRequests: true, news };
}

/** Whether the claim is held for the move, its pods have stopped, and its source is available. */
function isStoppedForMove(member: Member, to: string): boolean {
  const { moveTo, hold, usedOn, plan } = member;
  const isHeld = hold?.purpose?.type === "move" && hold.purpose.to === to;
  return moveTo === to && isHeld && usedOn.length === 0 && isSourceAvailable(member, plan);
}

/** Whether that board has received and verified the last pass. */
function hasReceivedLastPass(member: Member, to: string): boolean {
  const { plan } = member;
  const { copy } = getReport(member, to);
  const isSent = isLastPassTo(stateOf(plan), to) && copy?.round === plan.round;
  return (
    isSent &&
    isStoppedForMove(member, to) &&
    isVerified(copy, forMove) &&
    moveRefusalReason(member, plan, to) === undefined
  );
}

function buildMoveStep(facts: CopyFacts, plan: CopyPlan, to: string, along: readonly string[]): CopyStep {
  // If files differ between the two boards, the old directory is put aside, so that both versions remain.
  const fate = getReport(facts, to).copy?.sourceDamage === undefined ? "remove" : "aside";
  return {
    plan: planHandover(facts, plan, to, fate, along),
    endsRequests: true,
    news: { type: "Normal", reason: "Moved", message: `the volume has moved from ${plan.source} to ${to}` },
  };
}

function planWithoutMove({ hold }: CopyFacts, plan: CopyPlan): CopyStep {
  return { plan: withStage({ ...plan, moveTo: undefined }, hold === undefined ? undefined : "held") };
}

function withStage(plan: CopyPlan, stage: CopyPlan["stage"]): CopyPlan {
  return plan.stage === stage ? plan : { ...plan, stage, round: plan.round + 1 };
}

/** Plans that `board` turns its copy into the volume, after putting aside any older directory of that volume. */
function planHandover(
  facts: CopyFacts,
  plan: CopyPlan,
  board: string,
  fate: FormerBoard["fate"],
  along: readonly string[],
): CopyPlan {
  const next = withSource(facts, plan, board);
  const { epoch } = next;
  const hasData = getReport(facts, plan.source).isMissing !== true && facts.isBehind !== true;
  const { from } = plan.takeover ?? { from: hasData ? plan.source : undefined };
  const siblings = listSiblingsNamed(facts, along);
  const epochs = Object.fromEntries(siblings.map((sibling) => [sibling.claim, sibling.plan.epoch]));
  return {
    ...next,
    takeover: { ...(from !== undefined && from !== board && { from }), ...(along.length > 0 && { along, epochs }) },
    former: [...next.former, { board: plan.source, epoch, fate }, { board, epoch, fate: "aside" }],
  };
}

/** Sets the volume's new board, with an epoch above all reported ones, which may be higher after a fleet restore. */
function withSource(facts: CopyFacts, plan: CopyPlan, source: string): CopyPlan {
  const known = [...facts.boards.values()].flatMap(({ report }) => [
    report?.copy?.epoch ?? 0,
    report?.cleared ?? 0,
    report?.promoted?.epoch ?? 0,
  ]);
  const ended = { takeover: undefined, stage: undefined, moveTo: undefined, standby: undefined };
  // Keep the old directories if the last move was not finished, because their data was not transferred.
  const former = isTakingOver(plan) ? plan.former.map(withDataPutAside) : plan.former;
  return { ...plan, ...ended, source, former, epoch: Math.max(plan.epoch, ...known) + 1, round: plan.round + 1 };
}

function withDataPutAside(entry: FormerBoard): FormerBoard {
  return { ...entry, fate: "aside" };
}

function msUntilRecheck(facts: CopyFacts, plan: CopyPlan): number | undefined {
  const until = (limitMs: number | undefined, passedMs: number | undefined) =>
    limitMs !== undefined && passedMs !== undefined && passedMs < limitMs ? [limitMs - passedMs] : [];
  const waitsMs = [
    ...until(msUntilPromotion(facts, plan), 0),
    ...until(isTakingOver(plan) ? takeoverMsMax : undefined, facts.roundMs),
    ...until(
      copyingStateOf(plan).name === "choosing" || plan.standby?.isAsked ? answerMsMax : undefined,
      facts.roundMs,
    ),
    ...plan.keepers.flatMap((keeper) =>
      [keeperLostAfterMs, staleAfterMs(plan)].flatMap((limitMs) => until(limitMs, boardOfflineMs(facts, keeper))),
    ),
  ];
  return waitsMs.length === 0 ? undefined : Math.min(...waitsMs);
}
