/** The condition of a DaemonSet or StatefulSet that names the boards which do not have its current pod. */

export const allBoardsReached = "AllBoardsReached";
export const waitsForBoards = "RolloutWaitsForBoards";
/** The reason of the only wait that has no time limit. */
export const waitsForFailedBoards = "RolloutWaitsForFailedBoards";

interface Condition {
  readonly type?: string | undefined;
  readonly status?: string | undefined;
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
}

/** Returns the message that names the boards a rollout waits for, or undefined if there are none. */
export function rolloutWaitMessage(conditions: readonly Condition[] | undefined): string | undefined {
  return conditions?.find(({ reason }) => reason === waitsForBoards || reason === waitsForFailedBoards)?.message;
}

/** Like `rolloutWaitMessage`, but only for a wait that does not end by itself. */
export function endlessWaitMessage(conditions: readonly Condition[] | undefined): string | undefined {
  return conditions?.find(({ reason }) => reason === waitsForFailedBoards)?.message;
}

/** Returns the message that names the boards an update has not reached, or undefined if there are none. */
export function unreachedBoardsText(conditions: readonly Condition[] | undefined): string | undefined {
  return conditions?.find(({ type, status }) => type === allBoardsReached && status === "False")?.message;
}
