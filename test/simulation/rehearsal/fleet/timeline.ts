/** The virtual time of a rehearsal. It moves on only when nothing else can. */
import { isUsingFiles } from "#test/support/lib/file-work.ts";
import { VirtualTime } from "../../virtual-time.ts";

interface Wait {
  readonly isOver: () => boolean;
  readonly ended: PromiseWithResolvers<void>;
}

export class Timeline {
  readonly #time = new VirtualTime();
  readonly #waits = new Set<Wait>();
  #hasActed = false;
  #isRunning = false;

  get nowMs(): number {
    return this.#time.nowMs;
  }

  after(delayMs: number, action: () => void): () => void {
    return this.#time.after(delayMs, () => {
      this.#hasActed = true;
      action();
    });
  }

  leap(durationMs: number): void {
    this.#time.leap(durationMs);
  }

  /** Less of it if `isDone`. Several callers may wait at once. */
  async pass(durationMs: number, isDone: () => boolean = () => false): Promise<void> {
    let isOver = false;
    const cancel = this.after(durationMs, () => (isOver = true));
    const ended = Promise.withResolvers<void>();
    this.#waits.add({ isOver: () => isOver || isDone(), ended });
    if (!this.#isRunning) this.#run().catch(ended.reject);
    await ended.promise;
    cancel();
  }

  /** Lets time pass until the promise is settled. */
  async finish<T>(promise: Promise<T>, durationMsMax: number): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.pass(durationMsMax, () => isSettled);
    if (!isSettled) throw new Error(`something has not ended within ${durationMsMax / 1_000} s`);
    return promise;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waits.size > 0) {
      // A caller whose wait has ended goes on before time does.
      do await new Promise(setImmediate);
      while (isBusy());
      while (!this.#endWaits()) {
        this.#hasActed = false;
        await this.#time.step();
        while (this.#hasActed && isBusy()) await new Promise(setImmediate);
      }
    }
    this.#isRunning = false;
  }

  /** Returns whether any wait has ended. */
  #endWaits(): boolean {
    const over = [...this.#waits].filter(({ isOver }) => isOver());
    for (const wait of over) {
      this.#waits.delete(wait);
      wait.ended.resolve();
    }
    return over.length > 0;
  }
}

/** Whether Node still has work, apart from waiting for real time. */
function isBusy(): boolean {
  return isUsingFiles() || process.getActiveResourcesInfo().includes("Immediate");
}
