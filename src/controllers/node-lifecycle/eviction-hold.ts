/**
 * Decides when the pods of a lost board may be evicted. Nothing is evicted while most boards are lost: then the leader
 * is cut off or a network switch has failed, and the other boards lack capacity for all pods. The wait is longer for a
 * board that was lost several times recently, so that a loose plug does not move its pods repeatedly.
 */
import { doublingMs } from "../../lib/backoff.ts";

/**
 * How long the pods of a lost board stay ready. Perhaps only the process `bramble` has ended, and the service manager
 * restarts it after 5 s. Other boards detect an unreachable board themselves, and sooner.
 */
const restartMs = 20_000;
/** The wait for a slow restart. If a new version of the program hangs, the old one is back within 90 s. */
const slowRestartMs = 120_000;
/** How long a board's disconnection is remembered for the eviction delay. */
const memoryMs = 600_000;
const holds = { delayMsMin: 10_000, delayMsMax: 300_000 };

/** Whether more than half of the boards, and at least two, are lost. */
export function areMostBoardsLost(lostCount: number, boardCount: number): boolean {
  return lostCount > 1 && lostCount > boardCount / 2;
}

/**
 * How long a board's pods stay bound after its last loss: 0, 10 s, 20 s, 40 s …, depending on the number of losses in
 * the last ten minutes.
 */
export function holdMs(lossCount: number): number {
  return lossCount <= 1 ? 0 : doublingMs(holds, lossCount - 2);
}

/** Counts the losses of each board. A new leader starts from zero. */
export class RecentLosses {
  readonly #lossesMs = new Map<string, readonly number[]>();

  /** Records that the board was lost. `nowMs` is monotonic. */
  lost(board: string, nowMs: number): void {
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

  /** How much longer the pods of a lost board stay bound. */
  waitMs(board: string, nowMs: number): number {
    const losses = this.#lossesMs.get(board) ?? [];
    return Math.max(0, (losses.at(-1) ?? 0) + holdMs(losses.length) - nowMs);
  }
}
