/** Runs a pod's steps one at a time whenever it is woken, and again after a failure. */
import { messageOf } from "#lib/errors.ts";
import type { AgentContext } from "../agent-context.ts";
import { RuntimeUnavailableError } from "../ports/runtime.ts";

/** Far more steps than any pod needs. The limit keeps a bug in the plan from using the board's whole CPU. */
const stepsPerWakeMax = 200;
const retryMs = 1_000;
/** All workers are woken when the engine is connected again. But Podman's events go on while its service restarts. */
const engineRetryMs = 5_000;

export class StepLoop {
  /** The present run, if there is one. It never rejects. */
  running: Promise<void> | undefined;
  /** Whether the loop was woken since the present step began. */
  isWoken = false;
  #isStopped = false;
  #cancelTimer = () => {};
  readonly #uid: string;
  readonly #context: AgentContext;
  readonly #runStep: () => Promise<boolean>;

  /** `runStep` returns false if nothing more can be done for now. */
  constructor(uid: string, context: AgentContext, runStep: () => Promise<boolean>) {
    this.#uid = uid;
    this.#context = context;
    this.#runStep = runStep;
  }

  wake(): void {
    this.isWoken = true;
    if (this.running !== undefined || this.#isStopped) return;
    this.running = this.#run().finally(() => {
      this.running = undefined;
      if (this.isWoken) this.wake();
    });
  }

  /** Replaces an earlier timer. By default it waits as long as after a failure. */
  wakeAfter(delayMs = retryMs): void {
    this.#cancelTimer();
    if (!this.#isStopped) this.#cancelTimer = this.#context.clock.after(Math.max(0, delayMs), () => this.wake());
  }

  /** No further step begins. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
  }

  async #run(): Promise<void> {
    this.#cancelTimer();
    try {
      for (let steps = 0; steps < stepsPerWakeMax && !this.#isStopped; steps += 1) {
        this.isWoken = false;
        if (!(await this.#runStep())) return;
      }
      this.wakeAfter();
    } catch (thrown) {
      if (thrown instanceof RuntimeUnavailableError) return this.wakeAfter(engineRetryMs);
      this.#context.log.warn("pod sync failed, will retry", { pod: this.#uid, error: messageOf(thrown) });
      this.wakeAfter();
    }
  }
}
