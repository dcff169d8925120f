/** Finds another board to test a release if no board of a stage can take its turn. Pure. */
import type { RolloutStage } from "#capabilities/rollouts/contract/rollout-policy.ts";
import type { UpgradeStage } from "../contract/upgrade-status.ts";
import { hasFailed, isPending, type ObservedBoard } from "./observe-board.ts";

/**
 * Lets a board that is busy, away or refusing change places with one of a later stage. A stage with a selector keeps the
 * boards that it names.
 */
export function replaceTester(
  boards: readonly ObservedBoard[],
  stages: readonly UpgradeStage[],
  rules: readonly RolloutStage[],
): readonly ObservedBoard[] {
  const takesAny = (name: string | undefined) => rules.some((rule) => rule.name === name && !rule.nodeSelector);
  const isFree = (board: ObservedBoard) => isPending(board) && !board.isBusy;
  const [current, ...later] = stages.filter(({ passed }) => !passed).map(({ name }) => name);
  const own = boards.filter(({ stage }) => stage === current);
  const unable = own.find(({ isBusy, state }) => isBusy || state === "Away" || state === "Refused");
  const tests = (board: ObservedBoard) => isFree(board) || board.state === "Done" || hasFailed(board);
  if (unable === undefined || !takesAny(current) || own.some(tests)) return boards;
  const other = boards.find((board) => isFree(board) && takesAny(board.stage) && later.includes(board.stage ?? ""));
  if (other === undefined) return boards;
  return boards.map((board) => {
    if (board === unable) return { ...unable, stage: other.stage };
    return board === other ? { ...other, stage: current } : board;
  });
}
