/**
 * Decides when the pods of a lost board may be evicted. Nothing is evicted while most boards are lost: then the leader
 * is cut off or a network switch has failed, and the other boards lack capacity for all pods. The wait is longer for a
 * board that was lost several times recently, so that a loose plug does not move its pods repeatedly.
 */
import { doublingMs } from "#lib/backoff.ts";

/**
 * How long the pods of a disconnected board stay Ready. Perhaps only the `bramble` process has ended, which the service
 * manager restarts after 5 s. Other boards detect an unreachable board themselves, and sooner.
 */
const restartMs = 20_000;
/** How long to wait for a board in a slow planned restart. If a new release hangs, the old one is back within 90 s. */
const slowRestartMs = 120_000;
/** How long a board's disconnection is remembered for the eviction delay. */
const memoryMs = 600_000;
const holds = { delayMsMin: 10_000, delayMsMax: 300_000 };

/** Whether more than half of the boards, and at least two, are lost. */
export function areMostBoardsLost(lostCount: number, boardCount: number): boolean {
  return lostCount > 1 && lostCount > boardCount / 2;
}

/**
 * Returns how long to delay evicting a disconnected board's pods: 0, 10 s, 20 s, 40 s …, by the number of its
 * disconnections in the last ten minutes.
 */
export function evictionDelayMs(lossCount: number): number {
  return lossCount <= 1 ? 0 : doublingMs(holds, lossCount - 2);
}

/** Counts each board's recent disconnections. A new leader starts from zero. */
export class RecentLosses {
  readonly #lossesMs = new Map<string, readonly number[]>();

  /** Records that the board was lost. `nowMs` is monotonic. */
  recordLoss(board: string, nowMs: number): void {
    const recent = (this.#lossesMs.get(board) ?? []).filter((lossMs) => nowMs - lossMs < memoryMs);
    this.#lossesMs.set(board, [...recent, nowMs]);
  }

  /** How much longer the pods of a lost board stay ready; 0 if the board was lost before this leader was elected. */
  restartMs(board: string, nowMs: number, isSlow = false): number {
    const lossMs = this.#lossesMs.get(board)?.at(-1);
    return lossMs === undefined ? 0 : Math.max(0, lossMs + (isSlow ? slowRestartMs : restartMs) - nowMs);
  }

  forget(board: string): void {
    this.#lossesMs.delete(board);
  }

  /** Returns how much longer the eviction of a disconnected board's pods is delayed. */
  remainingDelayMs(board: string, nowMs: number): number {
    const losses = this.#lossesMs.get(board) ?? [];
    return Math.max(0, (losses.at(-1) ?? 0) + evictionDelayMs(losses.length) - nowMs);
  }
}
