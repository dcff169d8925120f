/** Decides whether to promote the copies of a group, and which ones. The result is the same for each volume. Pure. */

import type { CopyPlan } from "../../contract/copy-plan.ts";
import { isAhead } from "../../contract/position.ts";
import { sortByPenalties } from "../../contract/suited-boards.ts";
import { copyingStateOf } from "../../contract/volume-state.ts";
import { getCopyDamage } from "./damage.ts";
import {
  answerMsMax,
  boardOfflineMs,
  type CopyFacts,
  findBoardWithUnreadableReport,
  getReport,
  isReady,
  keepersWithCompleteCopy,
} from "./facts.ts";
import {
  areCopiesFromSameMoment,
  findBoardToGoBackTo,
  hasPlan,
  listCopiedCompanions,
  listPromotedAlong,
  type Member,
  siblingsWithCopyOn,
} from "./group.ts";
import { findActingStandby, findStandbyWithPod } from "./standby.ts";

/** The boards whose copies may be promoted now. If there are none, `obstacle` may give the reason. */
export type Candidates = { readonly boards: readonly string[]; readonly obstacle?: string };

export function findPromotionCandidates(facts: CopyFacts, plan: CopyPlan): Candidates {
  const own = { ...facts, plan };
  if (facts.hold !== undefined) return { boards: [], obstacle: `the claim is held (${facts.hold.text})` };
  const requested = findRequestedBoard(own);
  return requested === undefined ? findAutomaticCandidates(own) : checkRequestedCandidate(own, requested);
}

/**
 * Finds the standby that has the pod but has not promoted its copy yet, or else the board that a user has asked to
 * promote, for this volume or another of its group.
 */
function findRequestedBoard(own: Member): string | undefined {
  const standby = findStandbyWithPod(own, own.plan);
  if (standby !== undefined && checkRequestedCandidate(own, standby).boards.length > 0) return standby;
  const isAskedFor = (keeper: string) => siblingsWithCopyOn(own, keeper).some(({ promoteTo }) => promoteTo === keeper);
  return own.promoteTo ?? keepersWithCompleteCopy(own, own.plan).find(isAskedFor);
}

function checkRequestedCandidate(own: Member, board: string): Candidates {
  if (!keepersWithCompleteCopy(own, own.plan).includes(board) || !isReady(own, board)) return { boards: [] };
  for (const member of [own, ...listPromotedAlong(own, board)]) {
    const damage = member.promotesDamaged === board ? undefined : getCopyDamage(member, board);
    const copy = member === own ? "it" : `the copy of ${member.claim}, a claim of the same application,`;
    if (damage !== undefined)
      return { boards: [], obstacle: `${copy} is damaged (${damage}). To take it as it is, use --force` };
    if (member.hold !== undefined)
      return {
        boards: [],
        obstacle: `${member.claim}, a claim of the same application, is held (${member.hold.text})`,
      };
  }
  return { boards: [board] };
}

function findAutomaticCandidates(own: Member): Candidates {
  const { plan, siblings } = own;
  const standby = findActingStandby(own, plan);
  if (standby !== undefined)
    return { boards: [], obstacle: `the standby ${standby} takes the pod over with its copy, and may have done so` };
  if ((msUntilPromotion(own, plan) ?? 1) > 0) return { boards: [] };
  const members = [own, ...siblings.filter(hasPlan).filter((sibling) => sibling.board === plan.source)];
  // Promote nothing if a stuck takeover can return to the previous board, because that loses no data.
  const previousBoards = members.flatMap((member) => findBoardToGoBackTo(member, members) ?? []);
  if (previousBoards.some((board) => isReady(own, board))) return { boards: [] };
  if (own.boards.get(plan.source)?.isCordoned) return { boards: [], obstacle: `${plan.source} is cordoned` };
  const all = (test: (member: Member, board: string) => boolean) => (board: string) =>
    [...members, ...listPromotedAlong(own, board)].every((member) => test(member, board));
  const tests: readonly (readonly [string, (board: string) => boolean])[] = [
    ["no board with a copy is online", (board) => isReady(own, board)],
    [
      "another claim of its pods would not follow",
      (board) => siblings.every((one) => canPromoteTogether(one, own, board)),
    ],
    [
      "the application's lost claim would not follow",
      (board) => [...members, ...listPromotedAlong(own, board)].some((one) => volumeUnreachableMs(one) !== undefined),
    ],
    ["a stray directory has newer data", all((member, board) => !isStrayAhead(member, board))],
    ["the copy is damaged", all((member, board) => getCopyDamage(member, board) === undefined)],
    ["the copy was stale already", all((member, board) => !member.plan.behind.includes(board))],
    ["the copy's age is unknown", all((member, board) => getReport(member, board).copy?.epoch !== 0)],
    [
      "its pods would not start on the board with the copy",
      all((member, board) => member.boards.get(board)?.runsPods === true),
    ],
    [
      "the copies of its application's claims are from different moments",
      (board) => areCopiesFromSameMoment([own, ...siblings, ...listPromotedAlong(own, board)], board),
    ],
  ];
  let left = keepersWithCompleteCopy(own, plan);
  for (const [obstacle, passes] of tests) {
    left = left.filter(passes);
    if (left.length === 0) return { boards: [], obstacle };
  }
  const most = Math.max(...left.map((board) => listPromotedAlong(own, board).length));
  return { boards: left.filter((board) => listPromotedAlong(own, board).length === most) };
}

function isStrayAhead(facts: CopyFacts, keeper: string): boolean {
  const { copy } = getReport(facts, keeper);
  return facts.instances?.some(({ kind, position }) => kind === "stray" && isAhead(position, copy?.position)) === true;
}

function canPromoteTogether(sibling: CopyFacts, own: Member, board: string): boolean {
  if (sibling.board === board) return true;
  const isFree = sibling.hold === undefined && findBoardWithUnreadableReport(sibling) === undefined;
  const hasCopy = siblingsWithCopyOn(own, board).some(({ volume }) => volume === sibling.volume);
  return hasCopy && isFree && sibling.settings.promoteAfterMs !== undefined;
}

/**
 * Returns the time until automatic promotion: the group's longest `promote-after`, counted from the first loss of one
 * of its volumes. Undefined while no volume is lost, or if the claim has no such setting.
 */
export function msUntilPromotion(facts: CopyFacts, plan: CopyPlan): number | undefined {
  const companions = listCopiedCompanions(facts).filter(({ settings }) => settings.promoteAfterMs !== undefined);
  const others = [...facts.siblings, ...companions].filter(hasPlan).filter(({ board }) => board === plan.source);
  const members = [{ ...facts, plan }, ...others];
  const lostMs = members.flatMap((member) => volumeUnreachableMs(member) ?? []);
  if (facts.settings.promoteAfterMs === undefined || lostMs.length === 0) return undefined;
  return Math.max(...members.map(({ settings }) => settings.promoteAfterMs ?? 0)) - Math.max(...lostMs);
}

/** For how long the volume has been unreachable; undefined while it is reachable. */
function volumeUnreachableMs(member: Member): number | undefined {
  const { source } = member.plan;
  if (getReport(member, source).isMissing !== true) return boardOfflineMs(member, source);
  return copyingStateOf(member.plan).name === "choosing" ? Number.POSITIVE_INFINITY : member.roundMs;
}

/** Chooses the board with the newest copy. Undefined while waiting for the boards to report their copies' ages. */
export function findBoardWithNewestCopy(
  facts: CopyFacts,
  plan: CopyPlan,
  candidates: readonly string[],
): string | undefined {
  const hasAnswer = (member: Member, board: string) =>
    copyingStateOf(member.plan).name === "choosing" && getReport(member, board).copy?.round === member.plan.round;
  const answers = candidates.flatMap((board) => {
    const { copy } = getReport(facts, board);
    const isComplete = [{ ...facts, plan }, ...listPromotedAlong(facts, board)].every((one) => hasAnswer(one, board));
    return copy !== undefined && isComplete ? [{ board, ...copy }] : [];
  });
  if (answers.length < candidates.length && facts.roundMs < answerMsMax) return undefined;
  // Where positions do not decide, compares ages if possible, because they are correct even if a board's clock is wrong.
  const hasAges = answers.every(({ ageMs }) => ageMs !== undefined);
  return sortByPenalties(answers, ({ epoch, position, isEmpty = false, ageMs = 0, time = 0 }) => [
    isEmpty && !plan.mayBeEmpty,
    answers.some((other) => isAhead(other.position, position)),
    -epoch,
    hasAges ? ageMs : -time,
  ])[0]?.board;
}
