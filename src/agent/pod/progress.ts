/** Computes a pod's progress: which init container is next, and whether all containers have ended. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "./observed-pod.ts";
import { shouldRestart } from "./restart.ts";

export interface InitProgress {
  /** The init container that runs or starts next; undefined if all are done. */
  readonly next: Container | undefined;
  /** The names of the init containers before `next`. */
  readonly begun: ReadonlySet<string>;
  readonly done: boolean;
}

/** Init containers run one after another in each new sandbox. A sidecar counts as done when it has started. */
export function initProgress(
  pod: Pod,
  observed: ObservedPod,
  sandbox: PodContainer,
  starting: ReadonlySet<string>,
): InitProgress {
  const begun = new Set<string>();
  // Once an app container exists, all init containers are done, even if the engine no longer has them.
  const appBegun = observed.containers.some(({ role, sandboxId }) => role === "app" && sandboxId === sandbox.id);
  for (const container of pod.spec.initContainers ?? []) {
    if (
      !appBegun &&
      !isInitContainerDone(container, findLatestContainer(observed, "init", container.name), sandbox, starting)
    ) {
      return { next: container, begun, done: false };
    }
    begun.add(container.name);
  }
  return { next: undefined, begun, done: true };
}

function isInitContainerDone(
  container: Container,
  newest: PodContainer | undefined,
  sandbox: PodContainer,
  starting: ReadonlySet<string>,
): boolean {
  if (newest === undefined || newest.sandboxId !== sandbox.id) return false;
  if (isSidecar(container)) return newest.state === "running" && !starting.has(newest.id);
  return newest.state === "exited" && newest.exitCode === 0;
}

/** Whether no container of the pod will run again. */
export function hasFinished(pod: Pod, observed: ObservedPod): boolean {
  if (pod.status.phase === "Succeeded" || pod.status.phase === "Failed") return true;
  if (initFailed(pod, observed)) return true;
  return pod.spec.containers.every(({ name, image }) => {
    const newest = findLatestContainer(observed, "app", name);
    if (newest?.state !== "exited" || newest.image !== (image ?? "")) return false;
    return !shouldRestart(pod.spec.restartPolicy, newest);
  });
}

/**
 * The wall time after which the pod must not run; undefined without `activeDeadlineSeconds`. `startMs` is the
 * `startTime` in its status.
 */
export function activeDeadlineMs({ spec }: Pod, startMs: number): number | undefined {
  return spec.activeDeadlineSeconds === undefined ? undefined : startMs + spec.activeDeadlineSeconds * 1_000;
}

/** Whether a finished pod has failed. Do not call it for a pod that still runs. */
export function hasFailed(pod: Pod, observed: ObservedPod): boolean {
  if (initFailed(pod, observed)) return true;
  return observed.containers.some(
    (container) =>
      container.role === "app" &&
      container.exitCode !== 0 &&
      container === findLatestContainer(observed, "app", container.name),
  );
}

export function initFailed(pod: Pod, observed: ObservedPod): boolean {
  if (pod.spec.restartPolicy !== "Never") return false;
  return (pod.spec.initContainers ?? []).some((container) => {
    const newest = findLatestContainer(observed, "init", container.name);
    return !isSidecar(container) && newest?.state === "exited" && newest.exitCode !== 0;
  });
}
