/** The rules that must hold once the mishaps are over, and the rollout has had its time. */
import type { RolloutStatus } from "#capabilities/rollouts/contract/rollout-state.ts";
import type { Violation } from "./observer.ts";
import { type BoardPlan, canRun, goesBack, hasStages, type Release, type Settings } from "./story.ts";

export interface BoardAtEnd {
  readonly plan: BoardPlan;
  /** It is dead, cut off for good, or away for weeks. */
  readonly isGone: boolean;
  readonly isBusy: boolean;
  /** It has replaced a board, and so has no past that tells its own trouble from a release's. */
  readonly isNew: boolean;
  readonly pin: Release | undefined;
  readonly hasWorked: boolean;
  readonly isDownByHand: boolean;
  readonly hasHadTurn: boolean;
  /** Whether its link has twice returned just after it had gone back to its earlier own value. */
  readonly mayBlameValue: boolean;
  readonly serving: readonly Release[];
  /** The kinds of values of which a serving pod lacks the newest. */
  readonly outdated: readonly ("own" | "group")[];
}

export interface End {
  readonly settings: Settings;
  /** The last one. */
  readonly release: Release;
  readonly lastGood: Release;
  readonly applied: readonly Release[];
  readonly boards: readonly BoardAtEnd[];
  readonly rollout: RolloutStatus | undefined;
  /** Whether the last apply was interrupted. No revision is made then, so the value of a group waits too. */
  readonly isInterrupted: boolean;
}

/** Judges what the boards run. */
export function judgeBoards(end: End): Violation | undefined {
  const { settings, release, lastGood, boards, rollout } = end;
  const present = boards.filter(({ isGone }) => !isGone);
  const isGood = release.flaw === undefined;
  const strayed = present.filter(({ pin, serving }) => pin !== undefined && !serving.includes(pin));
  if (strayed.length > 0)
    return { harm: "pin broken", message: `${listNames(strayed)} do not run their pinned release` };
  if (isGood && !lacksProof(end)) {
    const behind = boards.filter((board) => canTake(board, release) && !board.serving.includes(release));
    if (behind.length > 0)
      return {
        harm: "not reached",
        message: `the good release ${release.number} does not run on ${listNames(behind)}`,
      };
  }
  // A release can pass while the few boards on which it fails are away. It is not undone after that.
  const passed = listPassed(end);
  const mayFail = ({ name }: BoardPlan) => passed.some(({ only }) => only?.includes(name));
  if (isGood || goesBack(settings)) {
    // A pod that a person deletes is made again from the template, which this board may be unable to run.
    const down = present
      .filter(({ plan, hasWorked, serving }) => hasWorked && serving.length === 0 && !mayFail(plan))
      .filter(({ plan, isDownByHand }) => !isDownByHand || canRun(lastGood, plan))
      .filter(({ isNew }) => !isNew || isGood || rollout?.needsAttention !== true);
    if (down.length > 0) return { harm: "down", message: `the application stays down on ${listNames(down)}` };
  }
  const hasEnded = rollout?.phase === "Complete" || rollout?.phase === "Undone";
  // A version that has passed, and then fails on a board that was away, reaches no further board.
  const isHeldByFailure = !isGood && present.some(({ hasWorked, serving }) => hasWorked && serving.length === 0);
  const getsGroupValue = (board: BoardAtEnd) =>
    hasEnded &&
    !isHeldByFailure &&
    !mayFail(board.plan) &&
    !end.isInterrupted &&
    (isGood || goesBack(settings)) &&
    end.applied.every((each) => canTake(board, { ...each, flaw: undefined }));
  const lacking = present
    .filter(({ isBusy, serving }) => !isBusy && serving.length > 0)
    .filter((board) => board.outdated.some((kind) => (kind === "own" ? !board.mayBlameValue : getsGroupValue(board))));
  if (lacking.length > 0) return { harm: "value dropped", message: `a value does not reach ${listNames(lacking)}` };
  const namesCause = boards.some(
    ({ plan, isBusy, isGone }) => (isBusy || isGone) && rollout?.message?.includes(plan.name),
  );
  // A wait with a time limit is not the end yet.
  const isLasting = rollout?.needsAttention === true || (namesCause && !rollout?.message?.includes("waits up to"));
  const isAllPinned = boards.every(({ pin }) => pin !== undefined) && rollout?.message?.includes("unpin");
  if (rollout?.phase === "Progressing" && !isLasting && !isAllPinned)
    return { harm: "silent", message: `the rollout does not end, and asks for no help: ${rollout.message}` };
  return undefined;
}

/** After an undo, the release that has passed is the one to which the boards have returned. */
function listPassed({ release, boards, rollout }: End): readonly Release[] {
  if (rollout === undefined || rollout.version !== rollout.good) return [];
  const returned = boards.filter(({ isGone, pin }) => !isGone && pin === undefined);
  const served = returned.flatMap(({ serving }) => serving);
  return rollout.phase === "Complete" ? [release, ...served] : served;
}

/** Whether `bramble rollout status` has anything to tell. */
export function isAnyBoardBehind({ release, boards }: End): boolean {
  return boards.some(({ serving }) => !serving.includes(release));
}

/**
 * Judges the answer of `bramble rollout status`. A rollout that has not ended names a board that holds it up. A good one
 * also gives a reason for each board that it has left behind.
 */
export function judgeStatus(end: End, { isOk, text }: { isOk: boolean; text: string }): Violation | undefined {
  const { release, boards } = end;
  if (end.isInterrupted && text.includes("the last apply has not reached")) return undefined;
  const troubled = boards.filter((board) => !canTake(board, release) && !board.serving.includes(release));
  const unnamed = troubled.filter(({ plan }) => !givesReason(text, plan.name));
  const hasEnded = !isOk || text.includes("rolled out");
  if (!hasEnded && unnamed.length === troubled.length)
    return { harm: "silent", message: `the rollout neither ends nor names a board that it waits for:\n${text}` };
  const forgotten = unnamed.filter(({ isGone }) => !isGone);
  if (release.flaw === undefined && !lacksProof(end) && forgotten.length > 0)
    return { harm: "silent", message: `the status does not say why ${listNames(forgotten)} stay behind:\n${text}` };
  return undefined;
}

function canTake({ plan, isGone, isBusy, pin }: BoardAtEnd, release: Release): boolean {
  return !isGone && !isBusy && pin === undefined && canRun(release, plan);
}

/**
 * Whether a stage must wait, and asks for help. Either the user wants proof from canaries that cannot give it. Or two boards
 * have vanished with the release: that may be the cause, so trying further boards could take the fleet down one by one.
 */
function lacksProof({ settings, release, boards, rollout }: End): boolean {
  if (!hasStages(settings) || rollout?.phase !== "Progressing" || rollout.needsAttention !== true) return false;
  const hasCanaries = typeof settings.care !== "string" && settings.care.first === "canaries";
  if (hasCanaries && !boards.some((board) => board.plan.isCanary && canTake(board, release))) return true;
  const vanished = boards.filter(({ isGone, hasHadTurn }) => isGone && hasHadTurn);
  return vanished.filter(({ plan }) => rollout.message?.includes(plan.name)).length > 1;
}

/** The table has a row for every board, so a row counts only if it says more than that the board waits. */
function givesReason(text: string, board: string): boolean {
  const isMute = (line: string) =>
    /^\S+ +(done|switching|fetching|waiting)( +its stage has not begun| +.*its turn)? *$/.test(line);
  return text.split("\n").some((line) => new RegExp(`\\b${board}\\b`).test(line) && !isMute(line));
}

function listNames(boards: readonly BoardAtEnd[]): string {
  return boards.map(({ plan }) => plan.name).join(", ");
}
