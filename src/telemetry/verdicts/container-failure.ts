/** Detects failing containers, with a result that stays stable while they restart. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestartsOf } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { ContainerStatus } from "#api/kinds/pod-status.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { restartFailure, wasOomKilled } from "#api/rules/container-restarts.ts";
import { findFailureReason } from "../topics/pod-trouble.ts";

export interface ContainerFailure {
  /** `OOMKilled`, or why the container waits, such as `CrashLoopBackOff`. */
  readonly reason: string;
  /** The container that has crashed or run out of memory, in a pod that goes on. */
  readonly container?: ContainerStatus;
  /** When the failure ends if nothing else happens, in milliseconds since 1970. */
  readonly untilMs?: number;
}

export function containerFailure(pod: Pod, nowMs: number): ContainerFailure | undefined {
  if (isTerminating(pod) || pod.status.phase === "Succeeded") return undefined;
  const containers = [...(pod.status.initContainerStatuses ?? []), ...(pod.status.containerStatuses ?? [])];
  // Ignore a finished pod that has a controller: the controller replaces the pod, or reports its own failure.
  if (isPodFinished(pod))
    return controllerOf(pod) === undefined && containers.some(wasOomKilled) ? { reason: "OOMKilled" } : undefined;
  const waiting = findFailureReason(pod);
  if (waiting !== undefined && waiting !== "CrashLoopBackOff") return { reason: waiting };
  for (const container of containers) {
    const failure = restartFailure(container, boardRestartsOf(pod), nowMs);
    if (failure !== undefined) return { ...failure, container };
  }
  return undefined;
}
