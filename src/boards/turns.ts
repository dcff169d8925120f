/**
 * Lets a limited number of boards' requests work at the same time. In a rollout all boards ask at once, and a thousand
 * requests in progress outlive the collection of young garbage, which then takes a fifth of the time and much memory.
 */
import type { Clock } from "../lib/clock.ts";
import { Semaphore } from "../lib/semaphore.ts";

/** Enough for the log to store many with one write to the disk. */
export const turnsMax = 64;
/** Then a request waits for something else, such as a slow webhook, and must not hold up other boards. */
export const turnMsMax = 1_000;

export class Turns {
  readonly #turns = new Semaphore(turnsMax);
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Begins `work` in its turn, in the order of the calls. `work` must not reject. */
  take(work: () => Promise<void>): void {
    void this.#turns.run(
      () =>
        new Promise<void>((endTurn) => {
          const cancel = this.#clock.after(turnMsMax, endTurn);
          void work().finally(() => {
            cancel();
            endTurn();
          });
        }),
    );
  }
}
