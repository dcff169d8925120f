/** Decides when `bramble rollout status` stops waiting, because only boards that were left behind remain. Pure. */
import { type LeftBehind, summarizeLeftBehind } from "../contract/left-behind.ts";
import type { PodProgress } from "./rollout-objects.ts";

export interface Ending {
  /** What follows the workload's name in the last line. */
  readonly words: string;
  /** Whether a board that worked is down with this version. */
  readonly isFailure: boolean;
  /** How many looks in a row must agree. The command looks every 2 s. */
  readonly looks: number;
}

/** A new pod may crash twice while the programs that it needs are starting. */
const looksAtCrashes = 15;
/** The new version may be the repair of a broken board, and a busy board may be free in a moment. */
const looksAtOthers = 3;

/** Returns undefined while another board is on its way, or if the version works on no board. */
export function findEnding(
  { steps, leftBehind, restIsDone }: PodProgress,
  isFirstVersion: boolean,
): Ending | undefined {
  const stepOf = new Map(steps.map(({ node, step }) => [node, step]));
  const hasGoneBack = ({ board }: LeftBehind) => stepOf.get(board) === "gone back";
  // The workload's own counts leave out offline and pinned boards.
  const remaining = leftBehind.filter(
    ({ board, reason }) => stepOf.get(board) !== "owed" && reason !== "Offline" && reason !== "Pinned",
  );
  if (remaining.length === 0 || !restIsDone) return undefined;
  if (remaining.every(hasGoneBack))
    return { words: "rolled out, except on boards that have gone back", isFailure: false, looks: 1 };
  const isFailure = remaining.some(
    (each) => each.reason === "FailedHere" && !hasGoneBack(each) && stepOf.get(each.board) !== "pinned",
  );
  return {
    words: describeException(leftBehind),
    isFailure,
    looks: isFailure || isFirstVersion ? looksAtCrashes : looksAtOthers,
  };
}

/** Names the boards that a complete rollout has not reached, because its counts leave out offline and pinned ones. */
export function describeBoardsPassedBy({ steps, leftBehind }: PodProgress): string | undefined {
  const unlisted = steps.filter(({ step, leftBehind: reason }) => step === "owed" && reason === undefined);
  const all = [...leftBehind, ...unlisted.map(({ node }): LeftBehind => ({ board: node, reason: "Offline" }))];
  return all.length === 0 ? undefined : describeException(all);
}

function describeException(boards: readonly LeftBehind[]): string {
  return `rolled out, except on boards that were left behind (${summarizeLeftBehind(boards)})`;
}
