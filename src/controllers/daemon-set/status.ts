/** Computes the status of a DaemonSet, which `kubectl rollout status` reads. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { withBoardsReachedCondition } from "../boards-reached.ts";
import { type Pasts, recordPasts } from "./board-pasts.ts";
import type { BoardView } from "./board-view.ts";
import { isSurging, type Rollout } from "./rollout.ts";

/** The refused boards whose cause is recorded in full. */
const messagesMax = 20;

/**
 * Computes the DaemonSet's status. It counts only Ready boards, so that offline boards do not block the end of a
 * rollout. A condition names the boards that still need the new pod.
 */
export function daemonSetStatus(
  set: DaemonSet,
  boards: readonly BoardView[],
  rollout: Pick<Rollout, "awaited" | "failedAway" | "timeoutMs">,
  nowMs: number,
): DaemonSetStatus {
  const wanted = boards.filter((board) => board.placement === "run");
  const reachable = wanted.filter((board) => !board.away);
  const available = reachable.filter((board) => board.available).length;
  const conditions = computeConditions(set, wanted, rollout, nowMs);
  const { collisionCount } = set.status;
  return {
    currentNumberScheduled: reachable.filter((board) => board.live.length > 0).length,
    numberMisscheduled: boards.filter((board) => board.placement !== "run" && board.live.length > 0).length,
    desiredNumberScheduled: reachable.length,
    numberReady: reachable.filter((board) => board.live.some(isPodReady)).length,
    observedGeneration: set.metadata.generation ?? 0,
    updatedNumberScheduled: reachable.filter((board) => isUpdated(board) && !isSurging(board)).length,
    numberAvailable: available,
    numberUnavailable: reachable.length - available,
    ...(collisionCount !== undefined && { collisionCount }),
    ...(conditions !== undefined && { conditions }),
  };
}

/** Adds the boards that a rollout treats differently. A DaemonSet whose boards all work has no such record. */
export function withBoardRecords(
  status: DaemonSetStatus,
  pasts: Pasts,
  refusals: ReadonlyMap<string, SuccessorWait>,
): DaemonSetStatus {
  const refused = Array.from(refusals)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, { reason, message, othersFit }], index) => ({
      name,
      reason,
      ...(index < messagesMax && { message }),
      ...(othersFit && { othersFit }),
    }));
  const boards = { ...recordPasts(pasts), ...(refused.length > 0 && { refused }) };
  return Object.keys(boards).length === 0 ? status : { ...status, boards };
}

function computeConditions(
  set: DaemonSet,
  wanted: readonly BoardView[],
  { awaited, failedAway, timeoutMs }: Pick<Rollout, "awaited" | "failedAway" | "timeoutMs">,
  nowMs: number,
): DaemonSetStatus["conditions"] {
  const unreached = wanted.filter((board) => board.away && (!isUpdated(board) || board.vanishedDuringUpdate));
  const pending = unreached.filter((board) => !awaited.includes(board));
  const names = (boards: readonly BoardView[]) => boards.map(({ name }) => name);
  return withBoardsReachedCondition(
    set.status.conditions,
    { awaited: names(awaited), failed: names(failedAway), pending: names(pending), timeoutMs },
    nowMs,
  );
}

/** A pinned board counts once it runs its own version, so that a rollout ends without it. */
function isUpdated({ updated, target }: BoardView): boolean {
  return updated !== undefined && (target.isCurrent || target.isPinned);
}
