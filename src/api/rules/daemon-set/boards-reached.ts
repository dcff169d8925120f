/** The condition of a DaemonSet or StatefulSet that names the boards which do not have its current pod. */

export const allBoardsReached = "AllBoardsReached";
export const waitsForBoards = "RolloutWaitsForBoards";

interface Condition {
  readonly type?: string | undefined;
  readonly status?: string | undefined;
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
}

/** Returns the message that names the boards a rollout waits for, or undefined if there are none. */
export function rolloutWaitMessage(conditions: readonly Condition[] | undefined): string | undefined {
  return conditions?.find(({ reason }) => reason === waitsForBoards)?.message;
}

/** Returns the message that names the boards an update has not reached, or undefined if there are none. */
export function unreachedBoardsText(conditions: readonly Condition[] | undefined): string | undefined {
  return conditions?.find(({ type, status }) => type === allBoardsReached && status === "False")?.message;
}
