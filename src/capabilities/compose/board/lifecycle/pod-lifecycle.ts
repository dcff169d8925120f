/** Carries out the lifecycle annotation of one pod. */

import type { AgentContext } from "#agent/agent-context.ts";
import { findLatestContainer, type ObservedPod } from "#agent/pod/observed-pod.ts";
import type { ContainerVerdicts, ProbeResults } from "#agent/pod/plan.ts";
import { mergeVerdicts } from "#agent/pod/pod-hooks.ts";
import { findSecretWords } from "#agent/pod/secret-command.ts";
import type { ImageHealthCheck } from "#agent/ports/runtime.ts";
import type { HealthCheck } from "#agent/probes/pod-probes.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import { findContainerLifecycle, healthyCondition, lifecycleAnnotation } from "../../contract/lifecycle.ts";
import { ContainerOrders } from "../container-orders.ts";
import type { BoardSiblings } from "./board-siblings.ts";
import { ContainerEnds } from "./container-ends.ts";
import { combineHealthCheck } from "./health-check.ts";
import { planLifecycle } from "./plan.ts";

const unreadable = {
  reason: "CreateContainerConfigError",
  message: `the annotation ${lifecycleAnnotation.key} cannot be read: apply the Compose file again, or upgrade this board`,
};

const sigtermExitCode = 143;

export class PodLifecycle {
  readonly #context: AgentContext;
  readonly #ends: ContainerEnds;
  readonly #siblings: BoardSiblings;
  readonly orders: ContainerOrders;
  /** The checks by image id, so that the engine is asked only once for each image. */
  readonly #imageChecks = new Map<string, ImageHealthCheck | undefined>();
  /** By container name: the result of `findSecretWords` for the container with that id. */
  readonly #secretChecks = new Map<string, { readonly id: string; readonly command: string[] | undefined }>();
  /** The names of the containers whose health checks have used up their retries. */
  #unhealthy: readonly string[] = [];

  constructor(uid: string, context: AgentContext, siblings: BoardSiblings) {
    this.#context = context;
    this.#siblings = siblings;
    this.#ends = new ContainerEnds(uid, context);
    this.orders = new ContainerOrders(uid, context);
  }

  get condition(): PodCondition | undefined {
    if (this.#unhealthy.length === 0) return undefined;
    const message = `the health check of ${this.#unhealthy.join(", ")} fails: the pod's events have its output`;
    return { type: healthyCondition, status: "False", reason: "Unhealthy", message };
  }

  /** A Job's program may answer SIGTERM with the status 0 before its work is done. That must not complete the Job. */
  async markInterruptedJob(pod: Pod, observed: ObservedPod): Promise<ObservedPod> {
    if (!isJobPod(pod)) return observed;
    const containers = [];
    for (const container of observed.containers) {
      const { name, id, state, exitCode } = container;
      const isInterrupted = state === "exited" && exitCode === 0 && (await this.#ends.wasStopped(name, id));
      containers.push(isInterrupted ? { ...container, exitCode: sigtermExitCode } : container);
    }
    return { ...observed, containers };
  }

  async listHealthChecks(pod: Pod, observed: ObservedPod): Promise<ReadonlyMap<string, HealthCheck>> {
    const lifecycle = lifecycleAnnotation.read(pod).value;
    const checks = new Map<string, HealthCheck>();
    for (const spec of pod.spec.containers) {
      const container = findLatestContainer(observed, "app", spec.name);
      if (container?.state !== "running") continue;
      const { id, imageId } = container;
      if (!this.#imageChecks.has(imageId))
        this.#imageChecks.set(imageId, (await this.#context.runtime.image(imageId))?.healthCheck);
      const settings = findContainerLifecycle(lifecycle, spec.name);
      const check = combineHealthCheck(spec, settings, this.#imageChecks.get(imageId));
      if (check === undefined) continue;
      if (this.#secretChecks.get(spec.name)?.id !== id)
        this.#secretChecks.set(spec.name, {
          id,
          command: await findSecretWords(check.probe.exec?.command ?? [], { pod, name: spec.name, id }, this.#context),
        });
      const command = this.#secretChecks.get(spec.name)?.command;
      const direct = command && { probe: { ...check.probe, exec: { command } }, hidesOutput: true };
      checks.set(id, { ...check, ...direct });
    }
    return checks;
  }

  async decideVerdicts(pod: Pod, observed: ObservedPod, probes: ProbeResults): Promise<ContainerVerdicts> {
    this.#unhealthy = observed.containers.filter(({ id }) => probes.failing.has(id)).map(({ name }) => name);
    const lifecycle = lifecycleAnnotation.read(pod).value;
    if (lifecycle === undefined)
      return new Map(pod.spec.containers.map(({ name }) => [name, { type: "wait", problem: unreadable }]));
    const due = this.orders.listDue(observed);
    for (const { name, id, state } of due)
      if (state === "exited" && needsEndRecord(pod, name) && findLatestContainer(observed, "app", name)?.id === id)
        await this.#ends.forgetExits(name, id);
    for (const { name } of pod.spec.containers)
      if (needsEndRecord(pod, name)) await this.#ends.recordExit(name, observed);
    const view = { pod, lifecycle, observed, probes, ends: this.#ends.byName, due };
    return mergeVerdicts([planLifecycle(view), this.#siblings.judge(view)]);
  }

  async recordStop(pod: Pod, name: string, id: string): Promise<void> {
    if (isJobPod(pod) || needsEndRecord(pod, name)) await this.#ends.recordStop(name, id);
  }
}

function isJobPod({ spec }: Pod): boolean {
  return spec.restartPolicy !== "Always";
}

function needsEndRecord(pod: Pod, name: string): boolean {
  const { restart, networkOwner } = findContainerLifecycle(lifecycleAnnotation.read(pod).value, name);
  return restart !== undefined || networkOwner !== undefined;
}
