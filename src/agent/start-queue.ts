import pLimit, { type LimitFunction } from "p-limit";

/** Limits how many starts run at the same time. The others wait in order, urgent ones before all others. */
export class StartQueue {
  readonly #limit: LimitFunction;
  readonly #waiting: (() => Promise<void>)[] = [];
  readonly #urgent: (() => Promise<void>)[] = [];

  constructor(count: number) {
    this.#limit = pLimit(count);
  }

  run<T>(start: () => Promise<T>, { isUrgent = false } = {}): Promise<T> {
    return new Promise((resolve, reject) => {
      (isUrgent ? this.#urgent : this.#waiting).push(() => Promise.try(start).then(resolve, reject));
      // Each call asks for one turn, but the start that gets it is chosen only when it comes.
      void this.#limit(() => (this.#urgent.shift() ?? this.#waiting.shift())?.());
    });
  }
}
