import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { boardBrokenInMs, type Pasts } from "./board-pasts.ts";
import type { BoardView } from "./board-view.ts";
import { isOutdated } from "./rollout.ts";

/**
 * Leaves out the pinned boards that would only hold up a rollout. A pinned board uses the budget while it moves to its
 * pin, and at no other time. If that move fails, only the boards that wait for the same pin stay as they are.
 * `waiting` are the boards that wait for their turn.
 */
export function withoutHeldPins(
  boards: readonly BoardView[],
  waiting: readonly BoardView[],
  pasts: Pasts,
  nowMs: number,
): readonly BoardView[] {
  const awaited = new Set(waiting.filter(({ target }) => target.isPinned).map(({ target }) => target.hash));
  // A board that returns to the version that worked a moment ago has the same past as one whose pod was deleted.
  const isMoving = ({ name, target: { hash }, pods }: BoardView) => {
    const past = pasts.get(name);
    if (past?.type !== "changing") return false;
    return past.workedWith !== hash || awaited.has(hash) || pods.some((pod) => versionOfPod(pod) !== hash);
  };
  const hasFailed = (board: BoardView) =>
    isMoving(board) && board.updated !== undefined && boardBrokenInMs(board, board.updated, nowMs) === 0;
  const failed = boards.filter((board) => board.target.isPinned && hasFailed(board));
  const failing = new Set(failed.map(({ target }) => target.hash));
  return boards.filter((board) => {
    if (!board.target.isPinned) return true;
    if (isOutdated(board)) return !failing.has(board.target.hash);
    return isMoving(board) ? !failed.includes(board) : board.updatedAvailableInMs === 0;
  });
}
