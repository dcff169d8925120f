/** Decides which standby may promote its copy without the leader, and judges the promotions that boards report. Pure. */

import type { CopyPlan } from "../../contract/copy-plan.ts";
import { isPromotionOfPlan } from "../../contract/copy-plan.ts";
import type { StandbyRoles } from "../../contract/volume-additions.ts";
import { isTakingOver, stateOf } from "../../contract/volume-state.ts";
import { type CopyFacts, getReport, isReady } from "./facts.ts";

/** Lists the roles for all pods that use a claim of the group. */
export function listRoles(facts: CopyFacts): readonly StandbyRoles[] {
  return [facts, ...facts.siblings].flatMap(({ standbys = [] }) => standbys);
}

function findRoles(facts: CopyFacts, { standby }: CopyPlan): StandbyRoles | undefined {
  return listRoles(facts).find(({ pod }) => pod === standby?.pod);
}

function isUsedOnSource(facts: CopyFacts, { source }: CopyPlan): boolean {
  return [facts, ...facts.siblings].some(({ usedOn }) => usedOn.includes(source));
}

/** Whether the fleet no longer has the pod for which the plan names a standby. */
function isPodGone(facts: CopyFacts, plan: CopyPlan): boolean {
  const exists = [facts, ...facts.siblings].some(({ pods = [] }) => pods.includes(plan.standby?.pod ?? ""));
  return !exists && findRoles(facts, plan) === undefined;
}

/** Chooses the plan's standby. A group has one at most, also if several of its pods have one. */
export function planStandby(facts: CopyFacts, plan: CopyPlan): CopyPlan["standby"] {
  if (facts.isDeleted || isTakingOver(plan)) return undefined;
  if (plan.standby !== undefined && mustKeepStandby(facts, plan, plan.standby.board))
    return isPodGone(facts, plan) ? { ...plan.standby, isAsked: true } : plan.standby;
  const offered = listRoles(facts).flatMap(({ pod, holder, standby: board }) =>
    holder === plan.source && board !== undefined && isReady(facts, board) ? [{ board, pod }] : [],
  );
  const ofSibling = offered.find(({ pod }) => facts.siblings.some((sibling) => sibling.plan?.standby?.pod === pod));
  return ofSibling ?? offered[0];
}

function mustKeepStandby(facts: CopyFacts, plan: CopyPlan, board: string): boolean {
  if (!facts.boards.has(board) || isStandbyOverruled(facts, plan)) return false;
  if (isPodGone(facts, plan)) return !hasStoodDown(facts, plan, board);
  const roles = findRoles(facts, plan);
  if (roles !== undefined) return roles.standby === board || roles.holder === board;
  // The Standby was deleted, but its board may have promoted its copy. It is Ready again before its report arrives.
  if (!isReady(facts, plan.source)) return true;
  return !isReady(facts, board) && !isUsedOnSource(facts, plan);
}

/** Whether a person has chosen the source's data, whatever the standby has done unseen. */
export function isStandbyOverruled(facts: CopyFacts, plan: CopyPlan): boolean {
  return plan.standby !== undefined && facts.promoteTo === plan.source && findStandbyWithPod(facts, plan) === undefined;
}

/** Whether the standby is known not to have promoted its copy for the pod that is gone. */
function hasStoodDown(facts: CopyFacts, { standby, keepers }: CopyPlan, board: string): boolean {
  return !keepers.includes(board) || getReport(facts, board).stoodDown === standby?.pod;
}

/** Finds the standby that promotes the group's copies in place of the leader, or may have done so unseen. */
export function findActingStandby(facts: CopyFacts, plan: CopyPlan): string | undefined {
  const named = [plan, ...facts.siblings.flatMap((sibling) => sibling.plan ?? [])].find(({ standby }) => standby);
  if (named?.standby === undefined) return undefined;
  const { board } = named.standby;
  if (isPodGone(facts, named)) return board;
  // A standby acts only when the source's board is lost, and only while it has an order.
  const isIdle = isReady(facts, plan.source) || findRoles(facts, named) === undefined;
  return isIdle && isReady(facts, board) ? undefined : board;
}

/** Returns the plan's standby once the fleet has bound the pod to it. */
export function findStandbyWithPod(facts: CopyFacts, plan: CopyPlan): string | undefined {
  const holder = findRoles(facts, plan)?.holder;
  return holder === plan.standby?.board ? holder : undefined;
}

/**
 * Judges the standby's promotion of its copy; undefined if it reports none. The volume follows the pod, because only
 * the pod's adoption checks the standby's word against that of the site's other boards.
 */
export function judgeSitePromotion(facts: CopyFacts, plan: CopyPlan): "adopt" | "wait" | undefined {
  const { board } = plan.standby ?? {};
  if (board === undefined || !isPromotionOfPlan(getReport(facts, board).promoted, plan)) return undefined;
  // The pods that the source has got since then have waited for this answer.
  if (isPodGone(facts, plan)) return "adopt";
  const roles = findRoles(facts, plan);
  if (roles === undefined ? !isUsedOnSource(facts, plan) : roles.holder === board) return "adopt";
  return isReady(facts, board) ? "wait" : undefined;
}

/** Finds a board that has promoted its copy while the fleet went another way. Its data must be put aside. */
export function findBoardWithOutdatedPromotion(facts: CopyFacts, plan: CopyPlan): string | undefined {
  const { source, standby, former } = plan;
  const isOutdated = (board: string) => {
    const { promoted, cleared = 0 } = getReport(facts, board);
    if (promoted === undefined || board === source || isPromotionOfPlan(promoted, plan)) return false;
    return cleared <= promoted.epoch && !former.some((entry) => entry.board === board && entry.epoch > promoted.epoch);
  };
  // Putting data aside takes a new epoch, which would end a stage, or outdate the promotion of an unseen standby.
  const mustWait = stateOf(plan).name !== "serving" || (standby && !isReady(facts, standby.board));
  return mustWait ? undefined : [...facts.boards.keys()].find(isOutdated);
}
