/**
 * Decides the next plan of a volume's copies: which board has the volume, which keep copies, and how a move or a promotion
 * goes on. Each step is one write of the PersistentVolume, so that another leader can continue after any of them.
 */
import { formatTime } from "../../api/meta/time.ts";
import { type CopyPlan, type FormerBoard, firstPlan, staleAfterMs } from "../../api/rules/volumes/copy-plan.ts";
import { forMove, isVerified } from "../../api/rules/volumes/copy-verification.ts";
import { movingTo } from "../../api/volume-names.ts";
import { damageOf, moveRefusal } from "./damage.ts";
import { awayMsOf, type CopyFacts, isReady, isServing, reportOf, unreadableBoard } from "./facts.ts";
import { keeperLostAfterMs, planKeepers } from "./keepers.ts";
import { answerMsMax, lostMsOf, newestCopy, promotionCandidates } from "./promotion.ts";

/** After so long the volume goes back to the board that it came from, if that is there. */
const takeoverMsMax = 60_000;

export interface CopyNews {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

export interface CopyStep {
  /** Its `source` is also the volume's label. */
  readonly plan: CopyPlan;
  /** The requests for a move or a promotion are done, or refused. */
  readonly endsRequests?: boolean;
  readonly news?: CopyNews;
}

export interface CopyDecision extends CopyStep {
  /** Data that was put aside. It needs a volume and a claim before `plan` is written, which forgets it. */
  readonly asides: readonly FormerBoard[];
  /** When time alone may change the decision. */
  readonly recheckMs: number | undefined;
}

/** Undefined for a volume that has never needed a plan, and while a report cannot be read. */
export function planCopies(facts: CopyFacts): CopyDecision | undefined {
  const { settings, moveTo, promoteTo, isDeleted } = facts;
  const isAsked = settings.copies > 0 || (moveTo ?? promoteTo) !== undefined;
  if (facts.plan === undefined && (isDeleted || !isAsked)) return undefined;
  // A person can still promote a copy whose report is readable.
  const isPromoted = promoteTo !== undefined || facts.plan?.takeover !== undefined;
  if (unreadableBoard(facts) !== undefined && !isPromoted) return undefined;
  const { intervalMs, mayBeEmpty, ...asked } = settings;
  const before = { ...(facts.plan ?? firstPlan(facts.board)), intervalMs, mayBeEmpty, asked };
  const step = isDeleted ? planDeletion(before) : planSource(facts, before);
  const isDone = ({ board, epoch }: FormerBoard) => (reportOf(facts, board).cleared ?? 0) >= epoch;
  const { former } = step.plan;
  const left = isDeleted && facts.isRetained ? [] : former.filter((entry) => !isDone(entry));
  const plan = { ...step.plan, ...planKeepers(facts, step.plan), former: left };
  const asides = former.filter((entry) => isDone(entry) && reportOf(facts, entry.board).aside?.includes(entry.epoch));
  return { ...step, plan, asides, recheckMs: nextChangeMs(facts, plan) };
}

function planDeletion(plan: CopyPlan): CopyStep {
  return { plan: { ...plan, takeover: undefined, stage: undefined, moveTo: undefined } };
}

function planSource(facts: CopyFacts, plan: CopyPlan): CopyStep {
  if (facts.board !== plan.source) return { plan: followLabel(facts, plan), endsRequests: true };
  return planTakeover(facts, plan) ?? planPromotion(facts, plan) ?? planMove(facts, plan) ?? planRest(facts, plan);
}

/** A command has put the data on another board itself, and removes the old directory if it can reach that. */
function followLabel(facts: CopyFacts, plan: CopyPlan): CopyPlan {
  const next = withSource(facts, plan, facts.board);
  const isLeftBehind = !isReady(facts, plan.source) || plan.takeover !== undefined;
  const left = isLeftBehind ? [{ board: plan.source, epoch: next.epoch, fate: "aside" as const }] : [];
  return { ...next, former: [...next.former.filter(({ board }) => board !== facts.board), ...left] };
}

function planTakeover(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  if (plan.takeover === undefined) return undefined;
  const { took, problem = "it has not answered" } = reportOf(facts, plan.source);
  if (took === plan.epoch) {
    // The pods of other boards are being deleted. None starts here before they are gone.
    const isAlone = facts.usedOn.every((board) => board === plan.source);
    return isAlone ? { plan: { ...plan, takeover: undefined } } : undefined;
  }
  const { from } = plan.takeover;
  if (from === undefined || !isReady(facts, from) || facts.roundMs < takeoverMsMax) return undefined;
  // No pod has run since, so that board still has the newest data.
  const message = `${plan.source} has not made the volume of its copy (${problem}), so the volume stays on ${from}`;
  return {
    plan: followLabel({ ...facts, board: from }, plan),
    news: { type: "Warning", reason: "TakeoverFailed", message },
  };
}

function planPromotion(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  const { boards, obstacle = "it is offline, or has no complete copy" } = promotionCandidates(facts, plan);
  if (boards.length === 0) {
    if (facts.promoteTo === undefined) return undefined;
    const message = `the copy on ${facts.promoteTo} cannot be promoted: ${obstacle}`;
    return { plan, endsRequests: true, news: { type: "Warning", reason: "PromotionRefused", message } };
  }
  if (plan.stage !== "choosing") return { plan: inStage({ ...plan, moveTo: undefined }, "choosing") };
  const board = newestCopy(facts, plan, boards);
  if (board === undefined) return { plan };
  const damage = damageOf(facts, board);
  const time = formatTime(reportOf(facts, board).copy?.time ?? 0);
  const message = `the copy on ${board} replaces the volume on ${plan.source}; it has everything up to ${time}${damage === undefined ? "" : `, but is damaged (${damage})`}`;
  return {
    plan: handedTo(facts, plan, board, "aside"),
    endsRequests: true,
    news: { type: "Warning", reason: "Promoted", message },
  };
}

function planMove(facts: CopyFacts, plan: CopyPlan): CopyStep | undefined {
  const { moveTo, copying, usedOn } = facts;
  if (moveTo === undefined) return undefined;
  if (moveTo === plan.source || !facts.boards.has(moveTo)) return { ...planRest(facts, plan), endsRequests: true };
  const isStill = copying === movingTo(moveTo) && usedOn.length === 0 && isServing(facts, plan);
  if (!isStill) return { plan: { ...planRest(facts, plan).plan, moveTo } };
  if (plan.stage !== "lastPass" || plan.moveTo !== moveTo)
    return { plan: { ...plan, moveTo, stage: "lastPass", round: plan.round + 1 } };
  const refusal = moveRefusal(facts, plan, moveTo);
  if (refusal !== undefined)
    return {
      ...planRest(facts, plan),
      endsRequests: true,
      news: { type: "Warning", reason: "MoveRefused", message: refusal },
    };
  const { copy } = reportOf(facts, moveTo);
  if (copy?.round !== plan.round || !isVerified(copy, forMove)) return { plan };
  return {
    // Files in which the two boards differ stay within reach.
    plan: handedTo(facts, plan, moveTo, copy.sourceDamage === undefined ? "remove" : "aside"),
    endsRequests: true,
    news: { type: "Normal", reason: "Moved", message: `the volume has moved from ${plan.source} to ${moveTo}` },
  };
}

function planRest({ copying }: CopyFacts, plan: CopyPlan): CopyStep {
  return { plan: inStage({ ...plan, moveTo: undefined }, copying === undefined ? undefined : "held") };
}

function inStage(plan: CopyPlan, stage: CopyPlan["stage"]): CopyPlan {
  return plan.stage === stage ? plan : { ...plan, stage, round: plan.round + 1 };
}

/** The board makes the volume of its copy. A directory that it may still have from earlier times is put aside first. */
function handedTo(facts: CopyFacts, plan: CopyPlan, board: string, fate: FormerBoard["fate"]): CopyPlan {
  const next = withSource(facts, plan, board);
  const { epoch } = next;
  const hasData = reportOf(facts, plan.source).isMissing !== true;
  const takeover = plan.takeover ?? (hasData ? { from: plan.source } : {});
  return {
    ...next,
    takeover: takeover.from === board ? {} : takeover,
    former: [...next.former, { board: plan.source, epoch, fate }, { board, epoch, fate: "aside" }],
  };
}

/** After the fleet was restored from a snapshot, boards may know later epochs than the plan. */
function withSource(facts: CopyFacts, plan: CopyPlan, source: string): CopyPlan {
  const known = [...facts.boards.values()].flatMap(({ report }) => [report?.copy?.epoch ?? 0, report?.cleared ?? 0]);
  const ended = { takeover: undefined, stage: undefined, moveTo: undefined };
  // A move that has not arrived has not taken the data along.
  const former = plan.former.map((entry) => (plan.takeover ? { ...entry, fate: "aside" as const } : entry));
  return { ...plan, ...ended, source, former, epoch: Math.max(plan.epoch, ...known) + 1, round: plan.round + 1 };
}

function nextChangeMs(facts: CopyFacts, plan: CopyPlan): number | undefined {
  const until = (limitMs: number | undefined, passedMs: number | undefined) =>
    limitMs !== undefined && passedMs !== undefined && passedMs < limitMs ? [limitMs - passedMs] : [];
  const waitsMs = [
    ...until(facts.settings.promoteAfterMs, lostMsOf(facts, plan)),
    ...until(plan.takeover && takeoverMsMax, facts.roundMs),
    ...until(plan.stage === "choosing" ? answerMsMax : undefined, facts.roundMs),
    ...plan.keepers.flatMap((keeper) =>
      [keeperLostAfterMs, staleAfterMs(plan)].flatMap((limitMs) => until(limitMs, awayMsOf(facts, keeper))),
    ),
  ];
  return waitsMs.length === 0 ? undefined : Math.min(...waitsMs);
}
