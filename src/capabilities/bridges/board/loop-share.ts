/**
 * Limits the brokers of a board's bridges to a share of the process's time, which also serves the pods and the fleet's
 * links. A client that has to wait is not read, so TCP slows it down, and no message is dropped.
 */
import { type Clock, delay } from "#lib/clock.ts";

/** The part of the time for which the process may be busy while clients keep sending. */
const busyShare = 0.5;
/** After a quiet time, the process may stay busy for this long without a pause. */
const burstMs = 200;
/** The most that one turn of a client costs. A longer time was spent on other work, which must not slow a calm client. */
const turnMsMax = 20;
/** Timers cannot measure shorter pauses well. */
const pauseMsMin = 5;

export class LoopShare {
  readonly #clock: Clock;
  readonly #readBusyMs: () => number;
  #lastBusyMs: number;
  /** The monotonic time at which the work so far is within the share. */
  #paidAtMs = Number.NEGATIVE_INFINITY;

  /** `readBusyMs` returns the total time for which the event loop has not been idle. */
  constructor(clock: Clock, readBusyMs: () => number) {
    this.#clock = clock;
    this.#readBusyMs = readBusyMs;
    this.#lastBusyMs = readBusyMs();
  }

  /** Call this after every few packets of a client. Returns a pause if the share is used up. */
  takeTurn(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    const busyMs = this.#readBusyMs();
    const costMs = Math.min(busyMs - this.#lastBusyMs, turnMsMax);
    this.#lastBusyMs = busyMs;
    this.#paidAtMs = Math.max(this.#paidAtMs, nowMs - burstMs) + costMs / busyShare;
    const pauseMs = this.#paidAtMs - nowMs;
    return pauseMs < pauseMsMin ? undefined : delay(this.#clock, pauseMs);
  }
}
