/**
 * Terminates all pods gracefully before the engine stops: the engine itself would neither run hooks nor stop containers
 * in order. The pods start again once the engine is back, or if it does not stop.
 */
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import { waitAtMost } from "../pod/leave-services.ts";
import type { Runtime } from "../ports/runtime.ts";

/**
 * The timeout for asking the engine. A crashed or frozen engine does not answer until its restart, because systemd
 * keeps its socket open, and the restart waits until the pods have ended.
 */
const answerMsMax = 5_000;
/** If the engine has not stopped after this time, its pods are started again. */
const stopMsMax = 30_000;
/** The time that the engine may need to stop a pod, in addition to the grace period. */
const slackMs = 10_000;

export interface EngineStopOptions {
  readonly runtime: Pick<Runtime, "keepsContainers">;
  readonly clock: Clock;
  readonly log: Logger;
  /** The longest grace period among the board's pods. */
  readonly graceMsMax: () => number;
  readonly endPods: () => Promise<unknown>;
  readonly startPods: () => void;
}

export class EngineStop {
  readonly #options: EngineStopOptions;
  #ending: Promise<void> | undefined;
  /** True from when the pods have ended until the engine is back. */
  #isAwaited = false;
  #cancelReturn = () => {};

  constructor(options: EngineStopOptions) {
    this.#options = options;
  }

  /** True from when the pods start terminating until the engine is back. Pod workers do nothing meanwhile. */
  get isUnderWay(): boolean {
    return this.#ending !== undefined || this.#isAwaited;
  }

  /** Resolves when the engine may stop. Does nothing if containers outlive the engine, or if it does not answer. */
  async endPods(): Promise<void> {
    const { runtime, clock, log } = this.#options;
    let canEndPods = false;
    const asking = runtime.keepsContainers().then((keeps) => {
      canEndPods = !keeps;
    });
    await waitAtMost(answerMsMax, asking, clock);
    if (!canEndPods) return;
    log.info("the container engine is about to stop, stopping its pods first");
    // A second caller waits for the same termination.
    this.#ending ??= this.#terminatePods();
    await this.#ending;
  }

  engineIsBack(): void {
    this.#cancelReturn();
    if (!this.#isAwaited) return;
    this.#isAwaited = false;
    this.#options.startPods();
  }

  cancel(): void {
    this.#cancelReturn();
  }

  async #terminatePods(): Promise<void> {
    const { clock, graceMsMax, endPods } = this.#options;
    this.#cancelReturn();
    await waitAtMost(graceMsMax() + slackMs, endPods(), clock);
    this.#ending = undefined;
    this.#isAwaited = true;
    this.#cancelReturn = clock.after(stopMsMax, () => this.engineIsBack());
  }
}
