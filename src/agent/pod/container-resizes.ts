/** Tracks changes of requests and limits that are not yet applied to running containers. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withObservedGeneration } from "#api/kinds/pod-conditions.ts";
import { type PodCondition, type PodStatus, resizeConditions } from "#api/kinds/pod-status.ts";
import { withCondition } from "#api/meta/condition.ts";
import { limitsText } from "./container-limits.ts";
import type { Problem, ResizeFacts } from "./container-status.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "./observed-pod.ts";

/** A running container whose limits differ from those in the pod. */
export interface Resize {
  readonly target: PodContainer;
  readonly container: Container;
  readonly way: "inPlace" | "restart";
}

export class ContainerResizes {
  /** The most recently applied CPU and memory settings of running containers, by container id. */
  readonly #limits = new Map<string, string>();

  pendingResizes(pod: Pod, observed: ObservedPod): readonly Resize[] {
    const running = new Set(observed.containers.filter(({ state }) => state === "running").map(({ id }) => id));
    for (const id of this.#limits.keys()) if (!running.has(id)) this.#limits.delete(id);
    const specs = [
      ...(pod.spec.initContainers ?? []).map((container) => ["init", container] as const),
      ...pod.spec.containers.map((container) => ["app", container] as const),
    ];
    return specs.flatMap(([role, container]) => {
      const target = findLatestContainer(observed, role, container.name);
      if (target === undefined || !running.has(target.id)) return [];
      const wanted = limitsText(pod, container);
      const current = this.#limits.get(target.id) ?? target.limits;
      // Limits that no label tells count as current, so that the container is not restarted on a guess.
      if (current === "") this.#limits.set(target.id, wanted);
      if (current === "" || current === wanted) return [];
      return { target, container, way: mustRestart(container, current, wanted) ? "restart" : "inPlace" };
    });
  }

  recordResize(pod: Pod, target: PodContainer, container: Container): void {
    this.#limits.set(target.id, limitsText(pod, container));
  }
}

interface ResizedPod {
  readonly resize: ResizeFacts;
  readonly problems: ReadonlyMap<string, Problem>;
  readonly generation: number | undefined;
}

export function withResizeConditions(
  conditions: readonly PodCondition[],
  { resize: { waiting, refusal }, problems, generation }: ResizedPod,
  now: string,
): PodCondition[] {
  const [type] = waiting.size === 0 ? [] : [refusal === undefined ? "PodResizeInProgress" : "PodResizePending"];
  const kept = conditions.filter((one) => one.type === type || !resizeConditions.includes(one.type));
  if (type === undefined) return kept;
  const failure = Array.from(waiting, (name) => problems.get(name)).find((problem) => problem !== undefined);
  const why = refusal ?? (failure && { reason: "Error", message: failure.message });
  return withCondition(kept, withObservedGeneration(generation, { type, status: "True", ...why }), now);
}

type Statuses = NonNullable<PodStatus["containerStatuses"]>;

/** Whether the container's policy asks for a restart for a resource that has changed. */
function mustRestart({ resizePolicy = [] }: Container, before: string, after: string): boolean {
  const [cpu, shares, memory] = before.split(" ");
  const [nextCpu, nextShares, nextMemory] = after.split(" ");
  const hasChanged: Readonly<Record<string, boolean>> = {
    cpu: cpu !== nextCpu || shares !== nextShares,
    memory: memory !== nextMemory,
  };
  return resizePolicy.some(
    ({ resourceName, restartPolicy }) => restartPolicy === "RestartContainer" && hasChanged[resourceName] === true,
  );
}

/** Adds the resources of running containers to their statuses. During a resize, the previous values stay. */
export function withResources(
  statuses: Statuses,
  containers: readonly Container[],
  before: Statuses | undefined,
  { waiting }: ResizeFacts,
): Statuses {
  return statuses.map((status) => {
    const { name, state } = status;
    const { limits, requests } = containers.find((container) => container.name === name)?.resources ?? {};
    if (state.running === undefined || (limits === undefined && requests === undefined)) return status;
    const former = waiting.has(name) ? before?.find((one) => one.name === name) : undefined;
    const resources = former?.resources ?? { ...(limits && { limits }), ...(requests && { requests }) };
    const allocatedResources = former?.allocatedResources ?? requests;
    return { ...status, ...(allocatedResources && { allocatedResources }), resources };
  });
}
