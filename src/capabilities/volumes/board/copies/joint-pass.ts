/** Synchronizes the passes of a group's volumes on the source: they share each pause, and each decision to pause. */
import { untilAborted } from "#lib/until-aborted.ts";
import type { WhilePaused } from "../../contract/volume-access.ts";

export class JointPass {
  readonly #size: number;
  readonly #pauseWriters: WhilePaused;
  readonly #signal: AbortSignal;
  #votes: boolean[] = [];
  #outcome = Promise.withResolvers<boolean>();
  #lastPasses: (() => Promise<unknown>)[] = [];
  #pause = Promise.withResolvers<unknown>();

  /** `pauseWriters` pauses the writers of all claims of the group. `signal` must abort when one of the `size` passes fails. */
  constructor(size: number, pauseWriters: WhilePaused, signal: AbortSignal) {
    this.#size = size;
    this.#pauseWriters = pauseWriters;
    this.#signal = signal;
  }

  /** Waits until every volume's pass has called this, and returns whether all of them passed `true`. */
  readonly all = (vote: boolean): Promise<boolean> => {
    const outcome = this.#outcome;
    if (this.#votes.push(vote) === this.#size) {
      outcome.resolve(this.#votes.every((one) => one));
      this.#votes = [];
      this.#outcome = Promise.withResolvers();
    }
    return untilAborted(outcome.promise, this.#signal);
  };

  /** Runs `lastPass` in one shared pause of the pods, which begins when all passes have asked for it. */
  readonly whilePaused: WhilePaused = async (lastPass) => {
    const pause = this.#pause;
    const lastPasses = this.#lastPasses;
    let own: ReturnType<typeof lastPass> | undefined;
    const begin = () => {
      this.#signal.throwIfAborted();
      own ??= lastPass();
      return own;
    };
    if (lastPasses.push(begin) < this.#size) await untilAborted(pause.promise, this.#signal);
    else {
      this.#lastPasses = [];
      this.#pause = Promise.withResolvers();
      pause.resolve(this.#pauseWriters(() => Promise.all(lastPasses.map(async (pass) => pass()))));
      // This wait ignores the signal, so that the pods run again before the sender ends.
      await pause.promise;
    }
    return begin();
  };
}
