/** How long a rollout waits for boards that go offline during it, and the condition that lists them. */

import { type ConditionStatus, findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { allBoardsReached, waitsForBoards, waitsForFailedBoards } from "#api/rules/daemon-set/boards-reached.ts";
import { doublingMs } from "#lib/backoff.ts";
import { formatBoardNames } from "#lib/board-names.ts";

/** The limits of the wait for an offline board. The minimum is long enough for a reboot. */
const timeouts = { delayMsMin: 60_000, delayMsMax: 3_600_000 };

/**
 * How long a rollout waits for each board that went offline during its own update. The update may be the cause, so each
 * further such board doubles the time: a bad update must not take down the fleet board by board.
 */
export function rolloutTimeoutMs(vanished: number): number {
  return doublingMs(timeouts, Math.max(0, vanished - 1));
}

export interface UnreachedBoards {
  /** Offline boards that the rollout waits for. */
  readonly awaited: readonly string[];
  /** Offline boards on which the new version was failing. The rollout waits for them without a time limit. */
  readonly failed: readonly string[];
  /** Other offline boards, which get the update when they return. */
  readonly pending: readonly string[];
  readonly timeoutMs: number;
}

interface Condition {
  type: string;
  status: ConditionStatus;
  lastTransitionTime?: string | undefined;
  reason?: string | undefined;
  message?: string | undefined;
}

export function withBoardsReachedCondition(
  known: Condition[] | undefined,
  unreached: UnreachedBoards,
  nowMs: number,
): Condition[] | undefined {
  const isReached = unreached.awaited.length + unreached.failed.length + unreached.pending.length === 0;
  // A workload that never missed a board does not need the condition.
  if (isReached && findCondition(known, allBoardsReached) === undefined) return known;
  return withCondition(known, { type: allBoardsReached, ...describeUnreachedBoards(unreached) }, formatTime(nowMs));
}

function describeUnreachedBoards({ awaited, failed, pending, timeoutMs }: UnreachedBoards) {
  if (failed.length > 0) {
    const message = `the rollout waits for boards that went away while the new version was failing there: ${formatBoardNames(failed)}; correct the version, or undo it`;
    return { status: "False" as const, reason: waitsForFailedBoards, message };
  }
  if (awaited.length + pending.length === 0)
    return { status: "True" as const, reason: "AllBoardsReached", message: "every board has the current pod" };
  const pendingMessage = `away, and updated when they return: ${formatBoardNames(pending)}`;
  if (awaited.length === 0) return { status: "False" as const, reason: "BoardsAway", message: pendingMessage };
  const wait = `the rollout waits up to ${timeoutMs / 60_000} min for boards that went away during their update: ${formatBoardNames(awaited)}`;
  const message = pending.length === 0 ? wait : `${wait}; ${pendingMessage}`;
  return { status: "False" as const, reason: waitsForBoards, message };
}
