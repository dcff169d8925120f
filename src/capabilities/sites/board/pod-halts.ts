/** Halts the pods that must not run on this board, and tries again until the engine has ended them. */
import type { ExtensionHost } from "#agent/extension.ts";
import { messageOf } from "#lib/errors.ts";

const retryMs = 1_000;

export class PodHalts {
  readonly #host: ExtensionHost;
  /** The pods whose halt has begun or is complete, by uid. */
  readonly #halted = new Set<string>();
  readonly #inProgress = new Set<Promise<void>>();
  readonly #onRetry: () => void;
  #cancelRetry = () => {};

  /** `onRetry` must call `update`. */
  constructor(host: ExtensionHost, onRetry: () => void) {
    this.#host = host;
    this.#onRetry = onRetry;
  }

  /** `uids` are all pods that must not run here now. */
  update(uids: ReadonlySet<string>): void {
    for (const uid of this.#halted) if (!uids.has(uid)) this.#halted.delete(uid);
    for (const uid of uids) {
      if (this.#halted.has(uid) || !this.#host.isOnBoard(uid)) continue;
      const halt: Promise<void> = this.#halt(uid).finally(() => this.#inProgress.delete(halt));
      this.#inProgress.add(halt);
    }
  }

  /** Makes the next `update` halt the pods again, because a restarted engine may have kept their containers. */
  forget(): void {
    this.#halted.clear();
  }

  /** Resolves when the halts that have begun are over. */
  async end(): Promise<void> {
    await Promise.all(this.#inProgress);
    this.#cancelRetry();
  }

  async #halt(uid: string): Promise<void> {
    const { clock, log } = this.#host.context;
    this.#halted.add(uid);
    try {
      await this.#host.haltPod(uid);
    } catch (error) {
      log.warn("cannot end a pod that another board may start, will retry", { pod: uid, error: messageOf(error) });
      this.#cancelRetry = clock.after(retryMs, () => {
        this.#halted.delete(uid);
        this.#onRetry();
      });
    }
  }
}
