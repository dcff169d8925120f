/** A timer that runs its action once, at the earliest of the times that were asked for. */
import type { Clock } from "#lib/clock.ts";

export class Deadline {
  readonly #clock: Clock;
  readonly #action: () => void;
  #dueMs = Number.POSITIVE_INFINITY;
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  constructor(clock: Clock, action: () => void) {
    this.#clock = clock;
    this.#action = action;
  }

  runWithin(delayMs: number): void {
    const dueMs = this.#clock.monotonicMs() + Math.max(0, delayMs);
    if (this.#isStopped || dueMs >= this.#dueMs) return;
    this.cancel();
    this.#dueMs = dueMs;
    this.#cancelTimer = this.#clock.after(Math.max(0, delayMs), () => {
      this.cancel();
      this.#action();
    });
  }

  cancel(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#dueMs = Number.POSITIVE_INFINITY;
  }

  /** Cancels the timer, and ignores all later requests. */
  stop(): void {
    this.#isStopped = true;
    this.cancel();
  }
}
