/**
 * Terminates all pods gracefully before the engine stops: the engine itself would neither run hooks nor stop containers
 * in order. The pods start again once the engine is back, or if it does not stop.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Logger } from "../../lib/logger.ts";
import { settledWithin } from "../pod/leave-services.ts";
import type { Runtime } from "../ports/runtime.ts";

/**
 * An engine that has crashed or hangs does not answer before it is started again, which waits until its pods have ended:
 * systemd keeps its socket open meanwhile.
 */
const answerMsMax = 5_000;
/** An engine that was to stop and still answers after this time runs on, and so do its pods. */
const stopMsMax = 30_000;
/** What an engine may need in addition to a pod's grace period. */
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
  /** The pods have ended, and wait for the engine to be back. */
  #isAwaited = false;
  #cancelReturn = () => {};

  constructor(options: EngineStopOptions) {
    this.#options = options;
  }

  /** While true, pods run no steps. It becomes false when the engine is back. */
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
    await settledWithin(answerMsMax, asking, clock);
    if (!canEndPods) return;
    log.info("the container engine is about to stop, stopping its pods first");
    // Whoever asks again must wait, too.
    this.#ending ??= this.#end();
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

  async #end(): Promise<void> {
    const { clock, graceMsMax, endPods } = this.#options;
    this.#cancelReturn();
    await settledWithin(graceMsMax() + slackMs, endPods(), clock);
    this.#ending = undefined;
    this.#isAwaited = true;
    this.#cancelReturn = clock.after(stopMsMax, () => this.engineIsBack());
  }
}
