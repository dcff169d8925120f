/** One cache of restic for the jobs that follow each other on a board, so that they fetch the repository's index once. */
import { rm } from "node:fs/promises";
import { createScratchDirectory } from "./restic.ts";

/** How long an unused cache is kept. This is short: it uses memory, and the leader sends the next job at once. */
const idleMsMax = 15_000;

export class SharedCache {
  readonly #user: string;
  #path: string | undefined;
  #jobs = 0;
  #removal: NodeJS.Timeout | undefined;

  /** `user` becomes part of the cache directory's name, as in `Restic.open`. */
  constructor(user: string) {
    this.#user = user;
  }

  /** Returns the cache directory, which exists at least until the result is disposed of. */
  async use(): Promise<Disposable & { readonly path: string }> {
    this.#path ??= await createScratchDirectory(this.#user);
    clearTimeout(this.#removal);
    this.#jobs += 1;
    return { path: this.#path, [Symbol.dispose]: () => this.#releaseDirectory() };
  }

  #releaseDirectory(): void {
    this.#jobs -= 1;
    if (this.#jobs === 0) this.#removal = setTimeout(() => this.#removeDirectory(), idleMsMax).unref();
  }

  #removeDirectory(): void {
    const path = this.#path;
    this.#path = undefined;
    // Leftovers are removed at the board's next start.
    if (path !== undefined) rm(path, { recursive: true, force: true }).catch(() => {});
  }
}
