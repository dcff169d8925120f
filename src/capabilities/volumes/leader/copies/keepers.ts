/** Chooses the boards that keep a volume's copies. No copy is dropped before its replacements are verified. Pure. */
import { type CopyPlan, staleAfterMs } from "../../contract/copy-plan.ts";
import { forReplacement, isVerified } from "../../contract/copy-verification.ts";
import { sortByPenalties } from "../../contract/suited-boards.ts";
import { keepersWithIntactFiles } from "./damage.ts";
import { boardOfflineMs, type CopyFacts, findSendFailure, getReport, isReady, isSourceAvailable } from "./facts.ts";
import { areCopiesFromSameMoment, hasPlan, listCopiedSiblings } from "./group.ts";

/** The time after which an offline keeper is replaced. Longer than a reboot, because a new copy wears an SD card. */
export const keeperLostAfterMs = 300_000;

type Keeping = Pick<CopyPlan, "keepers" | "dropped" | "passedOver" | "behind" | "wasCopied" | "verifying">;

export function planKeepers(facts: CopyFacts, plan: CopyPlan): Keeping {
  const { boards, settings, isDeleted } = facts;
  const withFiles = [...boards.keys()].filter((board) => getReport(facts, board).isKept === true).sort();
  if (isDeleted)
    return {
      keepers: [],
      dropped: facts.isRetained ? [] : withFiles,
      passedOver: [],
      behind: [],
      wasCopied: false,
      verifying: undefined,
    };

  const withCopy = withFiles.filter((board) => getReport(facts, board).copy !== undefined);
  // Also avoids boards that were ordered to drop their copy: they may have done so since their last report.
  const passedOver = union(
    plan.passedOver,
    plan.dropped,
    plan.keepers.filter((keeper) => hasKeeperFailed(facts, plan, keeper)),
  );
  const chosen = isSourceAvailable(facts, plan)
    ? chooseKeepers(facts, { ...plan, passedOver })
    : plan.keepers.filter((keeper) => settings.copies > 0 && boards.has(keeper));
  const outOfReach = withFiles.filter((board) => getReport(facts, board).isOutOfReach === true);
  const spared = [...withCopy, ...outOfReach].filter((keeper) => !canDropCopy(facts, plan, keeper, chosen));
  // A pod that was applied together with its claim may have got its standby before the claim's settings were known.
  const standby = settings.copies > 0 && mayKeepCopy(facts, plan.standby?.board) ? plan.standby?.board : undefined;
  const required = [plan.moveTo, standby].flatMap((board) => board ?? []);
  const keepers = union(chosen, spared, required).filter((board) => board !== plan.source);
  const isNeeded = (board: string) =>
    keepers.includes(board) || spared.includes(board) || (board === plan.source && plan.takeover !== undefined);
  const isReplacing = spared.some((keeper) => ![...chosen, plan.source, ...required].includes(keeper));
  const isSettled = chosen.length === keepers.length && chosen.every((board) => hasCurrentCopy(facts, plan, board));
  const isRecoveredStandby = (board: string) => board === plan.standby?.board && hasCurrentCopy(facts, plan, board);
  // `wasCopied` stays set while a copy is wanted or exists. Boards report a missing directory only if it is set.
  const isGuarded = settings.copies > 0 || spared.some((keeper) => keeper !== plan.moveTo && keeper !== plan.source);
  return {
    keepers,
    dropped: withFiles.filter((board) => !isNeeded(board)),
    passedOver: isSettled ? [] : passedOver.filter((board) => boards.has(board) && !isRecoveredStandby(board)),
    behind: keepers.filter((keeper) => isCopyBehind(facts, plan, keeper)),
    verifying: isReplacing && chosen.length > 0 ? union(chosen) : undefined,
    wasCopied: isGuarded && (plan.wasCopied || withCopy.length > 0),
  };
}

/** Chooses the boards for the copies. All volumes of a group rank boards alike, so they get the same ones. */
function chooseKeepers(facts: CopyFacts, plan: CopyPlan): readonly string[] {
  const own = { ...facts, plan };
  const members = [own, ...listCopiedSiblings(facts)];
  const [first] = members.toSorted((one, other) => (one.claim < other.claim ? -1 : 1));
  const count = (test: (member: CopyFacts) => boolean | undefined) => members.filter(test).length;
  const better = keepersWithIntactFiles(facts, plan);
  const best = sortByPenalties(keeperCandidates(own), (board) => [
    count((member) => member.plan?.passedOver.includes(board)),
    board !== plan.standby?.board,
    // A board on which the pods cannot run is penalized only if they can run on another suited board.
    count(({ suited, boards }) => suited.some((other) => boards.get(other)?.runsPods) && !boards.get(board)?.runsPods),
    -count((member) => keeperCandidates(member).includes(board)),
    -count((member) => getReport(member, board).copy !== undefined),
    !better.includes(board),
    board === plan.moveTo,
    -count((member) => member.plan?.keepers.includes(board)),
    first?.plan?.keepers.includes(board) !== true,
  ]);
  return best.slice(0, facts.settings.copies);
}

function keeperCandidates(facts: CopyFacts): readonly string[] {
  const { suited, plan, boards } = facts;
  const withCopy = [...boards.keys()].filter((board) => getReport(facts, board).copy !== undefined).sort();
  const standby = plan?.standby === undefined ? [] : [plan.standby.board];
  return [...new Set([...suited, ...(plan?.keepers ?? []), ...withCopy, ...standby])].filter(
    (board) =>
      board !== (plan?.source ?? facts.board) &&
      (boardOfflineMs(facts, board) ?? 0) < keeperLostAfterMs &&
      mayKeepCopy(facts, board),
  );
}

function mayKeepCopy({ settings }: CopyFacts, board: string | undefined): boolean {
  return settings.boards.length === 0 || settings.boards.some((allowed) => allowed === board);
}

/** Whether the keeper causes a failure, and its copy is missing or stale. One failed pass is not enough. */
function hasKeeperFailed(facts: CopyFacts, plan: CopyPlan, keeper: string): boolean {
  const { copy, problem } = getReport(facts, keeper);
  const isAtFault = problem !== undefined || findSendFailure(facts, plan, keeper)?.isKeepersFault === true;
  return (
    isAtFault &&
    isReady(facts, keeper) &&
    isSourceAvailable(facts, plan) &&
    (copy === undefined || copy.isStale === true)
  );
}

function hasCurrentCopy(facts: CopyFacts, plan: CopyPlan, keeper: string): boolean {
  const { copy } = getReport(facts, keeper);
  const isWell =
    isReady(facts, keeper) && findSendFailure(facts, plan, keeper) === undefined && copy?.damage === undefined;
  return isWell && copy?.epoch === plan.epoch && copy.isStale !== true && !plan.dropped.includes(keeper);
}

/** Whether this board's copy can be removed safely. */
function canDropCopy(facts: CopyFacts, plan: CopyPlan, keeper: string, chosen: readonly string[]): boolean {
  const { settings } = facts;
  const { copy } = getReport(facts, keeper);
  if (chosen.includes(keeper) || !isSourceAvailable(facts, plan)) return false;
  if (settings.copies === 0) return plan.dropped.includes(keeper) || hasSourceConfirmedData(facts, plan);
  // Keep a copy from a later epoch until it has accepted a pass, which proves that the volume is not behind it.
  if ((copy?.epoch ?? 0) > plan.epoch) return false;
  if (keepersWithIntactFiles(facts, plan).includes(keeper)) return false;
  const hasMoment = (board: string) => areCopiesFromSameMoment([facts, ...listCopiedSiblings(facts)], board);
  if (hasMoment(keeper) && !chosen.some(hasMoment)) return false;
  // The replacement need not be verified if the old copy's removal was already ordered: that copy may be gone.
  const isProven = (board: string) =>
    plan.dropped.includes(keeper) || isVerified(getReport(facts, board).copy, forReplacement);
  const mayBeEmpty = settings.mayBeEmpty || copy?.isEmpty === true;
  const isEnough = (board: string) =>
    hasCurrentCopy(facts, plan, board) && (mayBeEmpty || getReport(facts, board).copy?.isEmpty !== true);
  const wanted = settings.boards.length === 0 ? settings.copies : Math.min(settings.copies, settings.boards.length);
  return chosen.length >= wanted && chosen.every(isEnough) && chosen.every(isProven);
}

/** Whether the source has confirmed that it has the data, as it must before the last copy is dropped. */
function hasSourceConfirmedData({ boards }: CopyFacts, { source }: CopyPlan): boolean {
  return boards.get(source)?.report?.hasData === true;
}

/**
 * Whether the copy lacks changes of the volume. While the source is unavailable, the earlier answer is kept, because
 * every copy then ages without missing any data.
 */
function isCopyBehind(facts: CopyFacts, plan: CopyPlan, keeper: string): boolean {
  const was = plan.behind.includes(keeper);
  // Check the group's other volumes too, because a group is not copied while one of them is missing.
  const siblings = listCopiedSiblings(facts).filter(hasPlan);
  if (!isSourceAvailable(facts, plan) || siblings.some((sibling) => !isSourceAvailable(sibling, sibling.plan)))
    return was;
  const isLate =
    getReport(facts, keeper).copy?.isStale === true || (boardOfflineMs(facts, keeper) ?? 0) >= staleAfterMs(plan);
  return isLate || (was && !hasCurrentCopy(facts, plan, keeper));
}

function union(...lists: readonly (readonly string[])[]): readonly string[] {
  return [...new Set(lists.flat())].sort();
}
