/** Cancels a controller's long-running work when a change of its object makes the work pointless. */
export class Cancellations {
  readonly #running = new Map<string, AbortController>();

  /** Runs `work`, and resolves with undefined if it is cancelled. Run only one task per key at a time. */
  async run<T>(key: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    const own = new AbortController();
    this.#running.set(key, own);
    try {
      return await work(AbortSignal.any([signal, own.signal]));
    } catch (thrown) {
      if (own.signal.aborted) return undefined;
      throw thrown;
    } finally {
      this.#running.delete(key);
    }
  }

  cancel(key: string): void {
    this.#running.get(key)?.abort(new Error("the object has changed"));
  }
}
