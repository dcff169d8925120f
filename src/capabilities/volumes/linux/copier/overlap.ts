/**
 * The number of entries handled in parallel. A small file takes a dozen calls, each waiting for another thread; a
 * higher number would delay the board's other I/O.
 */
export const entriesAtOnce = 16;

/** Runs the work on several entries concurrently. Disposal waits for the work that has begun. */
export class Overlap implements AsyncDisposable {
  readonly #running: Promise<void>[] = [];

  /** Starts `work` as soon as a slot is free, and does not wait for its end. Rejects if earlier work has failed. */
  async start(work: () => Promise<void>): Promise<void> {
    if (this.#running.length >= entriesAtOnce) await this.#running.shift();
    const running = work();
    running.catch(() => {});
    this.#running.push(running);
  }

  async waitForAll(): Promise<void> {
    while (this.#running.length > 0) await this.#running.shift();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#running);
  }
}
