/** Stops a pod's containers so that they can start again later: before the board or its engine stops, or in a hurry. */

import type { Pod } from "#api/kinds/pod.ts";
import type { AgentContext } from "../agent-context.ts";
import { label, type ObservedPod, observePod } from "./observed-pod.ts";
import { stopContainers } from "./stop-containers.ts";

/** A fake boot id for containers that were stopped with the engine. No real boot has this id. */
const beforeEngineStop = "before the engine's stop";
/** The time between SIGTERM and SIGKILL for a pod that another board may start. */
const haltGraceSeconds = 2;

export class PodInterruptions {
  readonly #uid: string;
  readonly #context: AgentContext;
  /** Containers that ran when the engine was about to stop. */
  #interrupted: ReadonlySet<string> = new Set();

  constructor(uid: string, context: AgentContext) {
    this.#uid = uid;
    this.#context = context;
  }

  async stopForBoard(pod: Pod | undefined): Promise<void> {
    const observed = await this.#observePod();
    await this.#stopRunning(pod, observed, "boardStops");
    // Kill the sandboxes, which ignore SIGTERM. Podman would leave them to systemd, which would wait 90 s.
    for (const { id } of observed.sandboxes) await this.#context.runtime.stop(id, 0);
  }

  /** Stops the pod's containers before the engine stops. Returns whether any was running. */
  async stopForEngine(pod: Pod | undefined): Promise<boolean> {
    return this.#stopRunning(pod, await this.#observePod(), "engineStops");
  }

  /** Disconnects the pod, which needs no engine, and ends all its containers together, without their hooks. */
  async halt(pod: Pod | undefined): Promise<void> {
    const { network, runtime, hooks } = this.#context;
    const stopAll = async () => {
      const { containers, sandboxes } = await this.#observePod();
      const running = containers.filter(({ state }) => state === "running");
      // Extensions record the stop, so that status 0 does not count as finished. A slow disk must not delay the stop.
      const records = running.flatMap((container) => hooks.map((each) => pod && each.beforeStop?.(pod, container)));
      await Promise.all([...records, ...running.map(({ id }) => runtime.stop(id, haltGraceSeconds))]);
      for (const { id, state } of sandboxes) if (state === "running") await runtime.stop(id, 0);
    };
    await Promise.all([network.detach(this.#uid), stopAll()]);
  }

  /** Marks containers that stopped with the engine as if the board had restarted, so that Jobs count no failure. */
  markInterrupted(observed: ObservedPod): ObservedPod {
    if (this.#interrupted.size === 0) return observed;
    const containers = observed.containers.map((container) =>
      this.#interrupted.has(container.id) ? { ...container, bootId: beforeEngineStop } : container,
    );
    return { ...observed, containers };
  }

  async #observePod(): Promise<ObservedPod> {
    return observePod(this.#uid, await this.#context.runtime.list(`${label.uid}=${this.#uid}`));
  }

  async #stopRunning(
    pod: Pod | undefined,
    { containers }: ObservedPod,
    why: "boardStops" | "engineStops",
  ): Promise<boolean> {
    const running = containers.filter(({ state }) => state === "running");
    if (running.length === 0) return false;
    const graceSeconds = pod?.spec.terminationGracePeriodSeconds ?? Math.max(...running.map((one) => one.graceSeconds));
    if (why === "engineStops") this.#interrupted = new Set(running.map(({ id }) => id));
    await stopContainers(pod, { type: "stop", containers: running, graceSeconds, why }, this.#context);
    return true;
  }
}
