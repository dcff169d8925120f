/**
 * Limits how many requests of boards run concurrently. In a rollout all boards send requests at once. A thousand
 * running requests survive V8's young-generation collection, which then takes a fifth of the time and much memory.
 */

import pLimit from "p-limit";
import type { Clock } from "#lib/clock.ts";

/** The maximum number of concurrent requests. High enough for the log to batch many of them into one disk write. */
export const turnsMax = 64;
/** The time after which a request frees its slot, so that one waiting for a slow webhook does not block other boards. */
export const turnMsMax = 1_000;

export class Turns {
  readonly #turns = pLimit(turnsMax);
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `work` when a slot is free, in the order of the calls. `work` must not reject. */
  enqueue(work: () => Promise<void>): void {
    void this.#turns(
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
