/** Finds another board to test a release if all boards of a stage are busy. Pure. */
import type { RolloutStage } from "../../rollouts/contract/rollout-policy.ts";
import type { UpgradeStage } from "../contract/upgrade-status.ts";
import { isPending, type ObservedBoard } from "./observe-board.ts";

/** Lets a busy board change places with one of a later stage. A stage with a selector keeps the boards that it names. */
export function replaceBusyTester(
  boards: readonly ObservedBoard[],
  stages: readonly UpgradeStage[],
  rules: readonly RolloutStage[],
): readonly ObservedBoard[] {
  const takesAny = (name: string | undefined) => rules.some((rule) => rule.name === name && !rule.nodeSelector);
  const isFree = (board: ObservedBoard) => isPending(board) && !board.isBusy;
  const [current, ...later] = stages.filter(({ passed }) => !passed).map(({ name }) => name);
  const own = boards.filter(({ stage }) => stage === current);
  const busy = own.find(({ isBusy }) => isBusy);
  if (busy === undefined || !takesAny(current) || own.some((board) => isFree(board) || board.state === "Done"))
    return boards;
  const other = boards.find((board) => isFree(board) && takesAny(board.stage) && later.includes(board.stage ?? ""));
  if (other === undefined) return boards;
  return boards.map((board) => {
    if (board === busy) return { ...busy, stage: other.stage };
    return board === other ? { ...other, stage: current } : board;
  });
}
