/** Spreads many small pieces of work over turns of the event loop, so that heartbeats are sent and read in between. */
import type { Clock } from "./clock.ts";

/** No more work starts in a turn after this long. A slow board needs several more milliseconds for the last piece. */
const sliceMs = 10;

export class Pacer {
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  /** When the first piece of this turn began. */
  #sliceStartMs: number | undefined;
  /** Oldest first. One call of `#resumeFirst` is scheduled for each. */
  readonly #waiting: (() => void)[] = [];

  constructor(clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#clock = clock;
  }

  /** See `Clock.pauseIfBusy`. */
  pauseIfBusy(): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#hasTime()) return undefined;
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#clock.after(0, this.#resumeFirst);
    });
  }

  /** Resumes only one caller, so that the time of its work is known before the next one starts. */
  readonly #resumeFirst = (): void => {
    if (this.#hasTime()) this.#waiting.shift()?.();
    else this.#clock.after(0, this.#resumeFirst);
  };

  #hasTime(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#sliceStartMs !== undefined) return nowMs - this.#sliceStartMs < sliceMs;
    this.#sliceStartMs = nowMs;
    this.#clock.after(0, () => {
      this.#sliceStartMs = undefined;
    });
    return true;
  }
}

/** Collects values that take time to make, and pauses whenever the turn has lasted long. */
export async function collectInSlices<T>(clock: Pick<Clock, "pauseIfBusy">, values: Iterable<T>): Promise<T[]> {
  const collected: T[] = [];
  await clock.pauseIfBusy?.();
  for (const value of values) {
    collected.push(value);
    await clock.pauseIfBusy?.();
  }
  return collected;
}
