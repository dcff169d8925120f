import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Elements } from "../element-table/ports.ts";
import { forbiddenFlows } from "./forbidden-flows.ts";
import type { Flows } from "./ports.ts";

export interface EnforcedPolicies {
  readonly pods: readonly IsolatedPod[];
  /** The elements of the kernel's table. */
  readonly held: Elements;
}

/** The minimum pause between two passes, because each pass scans all connections of the board. */
const pauseMs = 1_000;

/** Ends established connections that NetworkPolicies forbid. Changes of the rules do not wait for this. */
export class FlowCutter {
  readonly #flows: Flows;
  readonly #clock: Clock;
  readonly #onPass: (failure: string | undefined) => void;
  #policies: (() => EnforcedPolicies) | undefined;
  #running: Promise<void> | undefined;
  /** Cancels the pause after a pass; undefined outside that pause. */
  #cancelPause: (() => void) | undefined;

  /** `onPass` is called after each pass, with the cause if it has failed. */
  constructor(flows: Flows, clock: Clock, onPass: (failure: string | undefined) => void) {
    this.#flows = flows;
    this.#clock = clock;
    this.#onPass = onPass;
  }

  /** Scans all connections and cuts the forbidden ones, now or within a second. */
  cut(policies: () => EnforcedPolicies): void {
    this.#policies = policies;
    if (this.#running === undefined && this.#cancelPause === undefined) this.#startPass();
  }

  /** Runs a pending pass without the pause, and resolves when it has ended. */
  async stop(): Promise<void> {
    await this.#running;
    this.#endPause();
    await this.#running;
    this.#cancelPause?.();
  }

  #startPass(): void {
    this.#running = this.#cutForbiddenFlows().finally(() => {
      this.#running = undefined;
      this.#cancelPause = this.#clock.after(pauseMs, () => this.#endPause());
    });
  }

  #endPause(): void {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    if (this.#policies !== undefined) this.#startPass();
  }

  async #cutForbiddenFlows(): Promise<void> {
    const policies = this.#policies;
    this.#policies = undefined;
    if (policies === undefined) return;
    try {
      const flows = await this.#flows.list();
      const { pods, held } = policies();
      const failures: unknown[] = [];
      for (const flow of forbiddenFlows(flows, pods, held)) {
        await this.#flows.cut(flow).catch((error: unknown) => failures.push(error));
      }
      if (failures.length > 0) throw failures[0];
      this.#onPass(undefined);
    } catch (error) {
      this.#onPass(messageOf(error));
    }
  }
}
