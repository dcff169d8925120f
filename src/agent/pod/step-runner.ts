/** Runs the steps of one pod, and remembers their results and failures for its next plan. */

import type { Pod } from "#api/kinds/pod.ts";
import { assert } from "#lib/assert.ts";
import type { AgentContext } from "../agent-context.ts";
import { containerLimits } from "./container-limits.ts";
import { ContainerResizes } from "./container-resizes.ts";
import type { ObservedPod } from "./observed-pod.ts";
import type { PodMemory, PodStep } from "./plan.ts";
import type { PodContainers } from "./pod-containers.ts";
import {
  attachNetwork,
  createSandbox,
  prepareFiles,
  removeContainers,
  removeFiles,
  removeSandboxes,
  reportIgnoredLimit,
  startContainer,
} from "./pod-steps.ts";
import { StepError } from "./step-error.ts";
import { eventReason, stepProblem } from "./step-failure.ts";
import { StepRetries } from "./step-retries.ts";
import { stopContainers } from "./stop-containers.ts";

export interface StepContext {
  /** Undefined if the pod is no longer in the slice. */
  readonly pod: Pod | undefined;
  /** The pod as it last was in the slice. */
  readonly lastPod: Pod | undefined;
  readonly observed: ObservedPod;
  readonly signal: AbortSignal;
  /** Called when a failed download receives bytes again. */
  readonly onResumed: () => void;
}

export class StepRunner {
  readonly retries: StepRetries;
  readonly resizes = new ContainerResizes();
  readonly #uid: string;
  readonly #context: AgentContext;
  readonly #containers: PodContainers;
  #filesReady = false;
  #filesGone = false;
  #attachedSandbox: string | undefined;
  #needsDetach = false;
  #sandboxes = 0;

  constructor(uid: string, context: AgentContext, containers: PodContainers) {
    this.retries = new StepRetries(context.random);
    this.#uid = uid;
    this.#context = context;
    this.#containers = containers;
  }

  /** The step results that cannot be read from the engine. */
  get done(): Pick<PodMemory, "filesReady" | "filesGone" | "attachedSandbox" | "needsDetach"> {
    return {
      filesReady: this.#filesReady,
      filesGone: this.#filesGone,
      attachedSandbox: this.#attachedSandbox,
      needsDetach: this.#needsDetach,
    };
  }

  forgetFiles(): void {
    this.#filesReady = false;
    this.#filesGone = false;
  }

  forgetAttachment(): void {
    this.#attachedSandbox = undefined;
  }

  /** Remembers that the pod has a sandbox, so that the pod is detached even if the sandbox vanishes. */
  recordSandboxes({ sandboxes }: ObservedPod): void {
    if (sandboxes.length > 0) this.#needsDetach = true;
  }

  /** Runs one step. Rejects if it fails or is interrupted; after a failure, call `recordFailure`. */
  async runStep(step: PodStep, occasion: StepContext): Promise<void> {
    await this.#executeStep(step, occasion);
    this.retries.recordSuccess(containerNameOf(step));
  }

  /** Records a failed step: schedules the retry, and adds events to `pod`. */
  recordFailure(step: PodStep, thrown: unknown, pod: Pod | undefined): void {
    const { clock, events } = this.#context;
    const name = containerNameOf(step);
    const problem = stepProblem(step, thrown);
    const isPassing = thrown instanceof StepError && thrown.isPassing && !this.retries.problems.has(name);
    const withinSeconds = this.retries.recordFailure(name, problem, clock.monotonicMs());
    if (pod === undefined) return;
    if (!isPassing) events.record(pod, "Warning", eventReason(problem), problem.message, name);
    if (step.type !== "startContainer" || problem.reason !== "ErrImagePull") return;
    const image = JSON.stringify(step.container.image);
    events.record(
      pod,
      "Normal",
      "BackOff",
      `Back-off pulling image ${image}; next attempt within ${withinSeconds}s`,
      name,
    );
  }

  async #executeStep(step: PodStep, { pod, lastPod, observed, signal, onResumed }: StepContext): Promise<void> {
    const context = this.#context;
    switch (step.type) {
      case "stop":
        if (step.cutsNetwork) {
          this.#attachedSandbox = undefined;
          await context.network.detach(this.#uid);
        }
        await stopContainers(pod ?? lastPod, step, context);
        return this.#containers.markChanged(...step.containers.map(({ id }) => id));
      case "resize": {
        const { target, container } = step;
        await context.runtime.resize(
          target.id,
          containerLimits(requirePodInSlice(pod), container, context.board().memoryBytes),
        );
        this.resizes.recordResize(requirePodInSlice(pod), target, container);
        context.events.record(
          requirePodInSlice(pod),
          "Normal",
          "ResizeCompleted",
          `Container ${container.name} has its new resources`,
          container.name,
        );
        return reportIgnoredLimit(requirePodInSlice(pod), container, context);
      }
      case "remove":
        await removeContainers(step.containers, context);
        return this.#containers.markChanged(...step.containers.map(({ id }) => id));
      case "removeSandbox": {
        const isLast = step.sandboxes.length === observed.sandboxes.length;
        if (isLast) this.#attachedSandbox = undefined;
        await removeSandboxes(this.#uid, step.sandboxes, isLast, context);
        if (isLast) this.#needsDetach = false;
        return this.#containers.markChanged(...step.sandboxes.map(({ id }) => id));
      }
      case "removeFiles":
        await removeFiles(this.#uid, context);
        this.#filesGone = true;
        // List all containers again: the engine sends no event for one that a killed agent created but never started.
        return this.#containers.invalidateCache();
      case "prepareFiles":
        await prepareFiles(requirePodInSlice(pod), context, signal);
        this.#filesReady = true;
        return;
      case "createSandbox": {
        const { ended } = step;
        const attempt = Math.max(this.#sandboxes, (ended?.attempt ?? -1) + 1);
        const start = { ended, attempt, failures: this.retries.countFailures("") };
        const id = await createSandbox(requirePodInSlice(pod), start, context);
        this.#containers.markChanged(id, ...observed.sandboxes.map((sandbox) => sandbox.id));
        this.#sandboxes = attempt + 1;
        return;
      }
      case "attachNetwork":
        await attachNetwork(requirePodInSlice(pod), step.sandbox, context);
        this.#attachedSandbox = step.sandbox.id;
        return;
      case "startContainer": {
        // Clear the container's pull failure as soon as the download makes progress again.
        const onBytes = () => {
          if (this.retries.recordProgress(step.container.name)) onResumed();
        };
        const failures = this.retries.countFailures(step.container.name);
        const id = await startContainer(requirePodInSlice(pod), { ...step, failures }, context, signal, onBytes);
        return this.#containers.markChanged(id, ...(step.runs ?? []).map((run) => run.id));
      }
    }
  }
}

/** Returns the name of the step's container, or an empty string if the step concerns the whole pod. */
function containerNameOf(step: PodStep): string {
  return step.type === "startContainer" || step.type === "resize" ? step.container.name : "";
}

/** Asserts that the pod is in the slice. For other pods, `planPod` only plans removal steps. */
function requirePodInSlice(pod: Pod | undefined): Pod {
  assert(pod !== undefined, "a pod is built only while the slice names it");
  return pod;
}
