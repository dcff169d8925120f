/** Finds out how a pod's containers are doing: from the engine, the board's records, the probes and the capabilities. */
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { AgentContext } from "../agent-context.ts";
import { PodProbes } from "../probes/pod-probes.ts";
import { runProbeAction } from "../probes/probe-action.ts";
import { ContainerAges } from "./container-ages.ts";
import { type ObservedPod, observePod } from "./observed-pod.ts";
import type { ContainerVerdicts } from "./plan.ts";
import { PodContainers } from "./pod-containers.ts";
import { firstHookResult, mergeVerdicts } from "./pod-hooks.ts";
import { PodInterruptions } from "./pod-interruptions.ts";
import { SingleRuns } from "./single-runs.ts";

/** The observer reads these again after each wait, because the slice may have changed meanwhile. */
export interface ObservedWorker {
  readonly uid: string;
  readonly pod: Pod | undefined;
  /** The pod, while its containers may start. Afterwards only those that the engine really has can be removed. */
  readonly unfinishedPod: Pod | undefined;
  /** The pod as it last was in the slice. */
  readonly lastPod: Pod | undefined;
  readonly isEnded: boolean;
  wake(): void;
  warn(reason: string, message: string, container: string): void;
}

export class PodObserver {
  readonly containers: PodContainers;
  readonly interruptions: PodInterruptions;
  readonly probes: PodProbes;
  /** The capabilities' verdicts at the last call of `judge`. */
  verdicts: ContainerVerdicts = new Map();
  readonly #worker: ObservedWorker;
  readonly #context: AgentContext;
  readonly #singleRuns: SingleRuns;
  readonly #ages: ContainerAges;

  constructor(worker: ObservedWorker, context: AgentContext) {
    const { uid } = worker;
    this.#worker = worker;
    this.#context = context;
    this.containers = new PodContainers(uid, context.runtime);
    this.interruptions = new PodInterruptions(uid, context);
    this.#singleRuns = new SingleRuns(uid, context);
    this.#ages = new ContainerAges(context.clock);
    this.probes = new PodProbes({
      clock: context.clock,
      ask: (action, container, containerId, timeoutMs) => {
        const hostAddress = context.board().hostAddress;
        const address = worker.lastPod?.spec.hostNetwork === true ? hostAddress : context.addresses.addressOf(uid);
        return context.paused.whileRunning(containerId, () =>
          runProbeAction(action, { container, containerId, address }, context.runtime, timeoutMs),
        );
      },
      onChange: () => worker.wake(),
      onFailure: (container, kind, message) => worker.warn("Unhealthy", `${kind} probe failed: ${message}`, container),
    });
  }

  async observe(): Promise<ObservedPod> {
    const worker = this.#worker;
    const inEngine = await this.containers.read();
    const containers = worker.unfinishedPod === undefined ? inEngine : await this.#singleRuns.complete(inEngine);
    let observed = this.interruptions.markInterrupted(this.#ages.addAges(observePod(worker.uid, containers)));
    const { pod } = worker;
    for (const hooks of this.#context.hooks) {
      const adjusted = pod && hooks.adjustObserved?.(pod, observed);
      if (adjusted !== undefined) observed = await adjusted;
    }
    return observed;
  }

  /** Updates the probes and the verdicts, and records the containers that must not run again. */
  async judge(observed: ObservedPod): Promise<void> {
    await this.#updateProbes(observed);
    this.verdicts = await this.#collectVerdicts(observed);
    const { unfinishedPod } = this.#worker;
    if (unfinishedPod !== undefined) await this.#singleRuns.record(unfinishedPod, observed, this.verdicts);
  }

  async #updateProbes(observed: ObservedPod): Promise<void> {
    const { pod } = this.#worker;
    const checks =
      pod && (await firstHookResult(this.#context.hooks, (each) => each.listHealthChecks?.(pod, observed)));
    if (!this.#worker.isEnded) this.probes.update(pod, observed, checks ?? new Map());
  }

  async #collectVerdicts(observed: ObservedPod): Promise<ContainerVerdicts> {
    const { pod } = this.#worker;
    if (pod === undefined || isTerminating(pod)) return new Map();
    return mergeVerdicts(
      await Promise.all(this.#context.hooks.map((each) => each.judge?.(pod, observed, this.probes))),
    );
  }
}
