/** Requests to the destination that have failed, each with its cause and the time of its next attempt. */
import { type BackoffLimits, doublingMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";

interface Failure {
  readonly count: number;
  readonly retryMs: number;
  readonly problem: string;
}

export class FailedRequests {
  readonly #clock: Clock;
  readonly #limits: BackoffLimits;
  readonly #onChange: (problem: string | undefined) => void;
  readonly #failures = new Map<string, Failure>();

  /** `onChange` gets the text of the first failure, or undefined if there is none. */
  constructor(clock: Clock, limits: BackoffLimits, onChange: (problem: string | undefined) => void) {
    this.#clock = clock;
    this.#limits = limits;
    this.#onChange = onChange;
    onChange(undefined);
  }

  has(request: string): boolean {
    return this.#failures.has(request);
  }

  /** Returns the time until the request may be made; 0 if it may be made now. */
  measureWaitMs(request: string): number {
    const failure = this.#failures.get(request);
    return failure === undefined ? 0 : Math.max(0, failure.retryMs - this.#clock.monotonicMs());
  }

  /** `delayMsMax` lowers the limit for a request whose failure costs little. */
  noteFailure(request: string, problem: string, delayMsMax: number = this.#limits.delayMsMax): void {
    const count = this.#failures.get(request)?.count ?? 0;
    const retryMs = this.#clock.monotonicMs() + doublingMs({ ...this.#limits, delayMsMax }, count);
    this.#failures.set(request, { count: count + 1, retryMs, problem });
    this.#report();
  }

  noteSuccess(request: string): void {
    if (this.#failures.delete(request)) this.#report();
  }

  #report(): void {
    const [first, ...others] = this.#failures.values();
    const more = others.length === 0 ? "" : ` (${others.length} more have failed)`;
    this.#onChange(first && first.problem + more);
  }
}
