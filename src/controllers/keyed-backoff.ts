/** Back-off by key: the delay doubles with each failure, and resets after a quiet time. */
import { type BackoffLimits, doublingMs } from "#lib/backoff.ts";

interface Failures {
  readonly count: number;
  readonly untilMs: number;
}

export class KeyedBackoff {
  readonly #limits: BackoffLimits;
  readonly #failures = new Map<string, Failures>();

  constructor(limits: BackoffLimits) {
    this.#limits = limits;
  }

  /** How much longer `key` must wait, or 0. `nowMs` is monotonic. */
  waitMs(key: string, nowMs: number): number {
    return Math.max(0, (this.#failures.get(key)?.untilMs ?? nowMs) - nowMs);
  }

  /** Whether the last attempt for `key` failed. */
  hasFailed(key: string): boolean {
    return this.#failures.has(key);
  }

  recordFailure(key: string, nowMs: number): void {
    const { delayMsMax } = this.#limits;
    for (const [each, { untilMs }] of this.#failures) if (nowMs - untilMs > 2 * delayMsMax) this.#failures.delete(each);
    const count = (this.#failures.get(key)?.count ?? 0) + 1;
    this.#failures.set(key, { count, untilMs: nowMs + doublingMs(this.#limits, count - 1) });
  }

  /** Resets the delay of `key`. */
  recordSuccess(key: string): void {
    this.#failures.delete(key);
  }
}
