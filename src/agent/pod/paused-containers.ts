/** Tracks briefly paused containers. Probes, commands and stops would fail on them, so they wait. */

export class PausedContainers {
  readonly #resumptions = new Map<string, Promise<void>>();
  /** One for each call of `whileRunning` in progress. */
  readonly #watches = new Set<{ readonly id: string; wasPaused: boolean }>();

  /** Call it before the pause. Returns the function to call after it. */
  begin(id: string): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#resumptions.set(id, promise);
    for (const watch of this.#watches) watch.wasPaused ||= watch.id === id;
    return () => {
      this.#resumptions.delete(id);
      resolve();
    };
  }

  /** Resolves when the container is resumed. Undefined if it is not paused. */
  resumption(id: string): Promise<void> | undefined {
    return this.#resumptions.get(id);
  }

  /** Calls `ask` once the container runs, and again after a failure that a pause may have caused. */
  async whileRunning<T extends { readonly ok: boolean }>(id: string, ask: () => Promise<T>): Promise<T> {
    for (;;) {
      while (this.#resumptions.has(id)) await this.#resumptions.get(id);
      const watch = { id, wasPaused: false };
      this.#watches.add(watch);
      const outcome = await ask().finally(() => this.#watches.delete(watch));
      if (outcome.ok || !watch.wasPaused) return outcome;
    }
  }
}
