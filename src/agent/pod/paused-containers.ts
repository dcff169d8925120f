/** Tracks briefly paused containers. Probes, commands and stops would fail on them, so they wait. */

export class PausedContainers {
  readonly #resumptions = new Map<string, Promise<void>>();
  /** One entry per running `whileRunning` call, which records whether its container was paused meanwhile. */
  readonly #watches = new Set<{ readonly id: string; wasPaused: boolean }>();

  /** Marks a container as paused; call it before pausing. Returns a function to call after resuming. */
  markPaused(id: string): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#resumptions.set(id, promise);
    for (const watch of this.#watches) watch.wasPaused ||= watch.id === id;
    return () => {
      this.#resumptions.delete(id);
      resolve();
    };
  }

  /** Resolves when the container is resumed. Undefined if it is not paused. */
  whenResumed(id: string): Promise<void> | undefined {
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
