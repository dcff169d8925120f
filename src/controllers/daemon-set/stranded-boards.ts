/**
 * A board is stranded if an update has taken its working pod, and the version that it should now run cannot start there.
 * That happens when versions follow each other quickly. Such a board returns to the version that worked. Pure.
 */
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { hasNeverWorked } from "#api/rules/pod-health.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { boardBrokenInMs, type Pasts } from "./board-pasts.ts";
import type { BoardView } from "./board-view.ts";

/** Lists the boards that may be stranded, although they have no old pod whose successor would be checked. */
export function listUnstarted(boards: readonly BoardView[], pasts: Pasts, nowMs: number): readonly BoardView[] {
  return boards.filter((board) => {
    const { updated, live } = board;
    if (findWayBack(board, pasts) === undefined) return false;
    if (updated === undefined) return live.length === 0;
    return hasNeverWorked(updated) && boardBrokenInMs(board, updated, nowMs) === 0;
  });
}

/** Returns the version to which each stranded board returns, by the board's name. */
export function chooseReturns(
  boards: readonly BoardView[],
  pasts: Pasts,
  refusals: ReadonlyMap<string, SuccessorWait>,
  nowMs: number,
): ReadonlyMap<string, string> {
  const returns = new Map<string, string>();
  for (const board of boards) {
    const reason = refusals.get(board.name)?.reason;
    // Admission would refuse the earlier version too, or soon take the new one.
    const version = reason === undefined || reason === "PodRefused" ? undefined : findWayBack(board, pasts);
    if (version === undefined) continue;
    const mayWork = board.live.some((pod) => versionOfPod(pod) !== version && boardBrokenInMs(board, pod, nowMs) !== 0);
    if (!mayWork) returns.set(board.name, version);
  }
  return returns;
}

function findWayBack({ name, target }: BoardView, pasts: Pasts): string | undefined {
  const past = pasts.get(name);
  return past?.type !== "changing" || target.isPinned || past.workedWith === target.hash ? undefined : past.workedWith;
}
