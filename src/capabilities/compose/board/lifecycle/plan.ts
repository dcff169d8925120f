/** Decides which containers of a Compose service wait, stop, or stay ended. */

import { z } from "zod";
import { findLatestContainer, type ObservedPod, type PodContainer } from "#agent/pod/observed-pod.ts";
import type { ContainerVerdict, ContainerVerdicts, ProbeResults } from "#agent/pod/plan.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { dependencyWaitReason } from "#api/rules/pod-health.ts";
import {
  type DependencyState,
  describeState,
  findContainerLifecycle,
  type Lifecycle,
} from "../../contract/lifecycle.ts";

/** The record of how a container has ended. */
export const containerEndSchema = z.object({
  id: z.string(),
  cause: z.enum(["exited", "stopped"]),
  /** Valid only if the container has exited by itself. */
  exitCode: z.int(),
  /** How many containers of this name have failed by themselves, including this one. */
  failures: z.int(),
});

export type ContainerEnd = z.infer<typeof containerEndSchema>;

export interface LifecycleView {
  readonly pod: Pod;
  readonly lifecycle: Lifecycle;
  readonly observed: ObservedPod;
  readonly probes: ProbeResults;
  /** The last recorded end of each container, by its name. */
  readonly ends: ReadonlyMap<string, ContainerEnd>;
  /** The runs that a user's order wants to be followed by another one. */
  readonly due: readonly PodContainer[];
}

export function planLifecycle(view: LifecycleView): ContainerVerdicts {
  const verdicts = new Map<string, ContainerVerdict>();
  for (const { name } of view.pod.spec.containers) {
    const verdict = isRunning(view, name) ? planRunning(view, name) : planStopped(view, name);
    if (verdict !== undefined) verdicts.set(name, verdict);
  }
  return verdicts;
}

/**
 * The pod's network outlasts a VPN's container, so the others would send their traffic outside the tunnel. Therefore the pod
 * is disconnected until they have stopped.
 */
function planRunning(view: LifecycleView, name: string): ContainerVerdict | undefined {
  const { networkOwner } = findContainerLifecycle(view.lifecycle, name);
  if (networkOwner === undefined || !isInPod(view, networkOwner) || isRunning(view, networkOwner)) return undefined;
  return {
    type: "stop",
    message: `Container ${networkOwner} has ended; stopping the containers that use its network`,
    graceSeconds: view.pod.spec.terminationGracePeriodSeconds,
    cutsNetwork: true,
  };
}

function planStopped(view: LifecycleView, name: string): ContainerVerdict | undefined {
  const { mayComplete, startsAfter = {}, optional = [], networkOwner } = findContainerLifecycle(view.lifecycle, name);
  const exitCode = findFinalExitCode(view, name);
  if (exitCode !== undefined) return { type: "ended", isDone: exitCode === 0 && mayComplete === true };
  if (networkOwner !== undefined && isInPod(view, networkOwner) && !isRunning(view, networkOwner))
    return waitFor(networkOwner, "started");
  for (const [other, state] of Object.entries(startsAfter))
    if (isInPod(view, other) && !isDependencyMet(view, other, state, optional.includes(other)))
      return waitFor(other, state);
  // A container that was stopped for its network has not crashed, so it needs no back-off.
  const wasStopped = networkOwner !== undefined && findLatestEnd(view, name)?.cause === "stopped";
  return wasStopped ? { type: "startAtOnce" } : undefined;
}

function waitFor(name: string, state: DependencyState): ContainerVerdict {
  return {
    type: "wait",
    problem: { reason: dependencyWaitReason, message: `waiting until ${describeState(name, state)}` },
  };
}

function isDependencyMet(view: LifecycleView, name: string, state: DependencyState, isOptional: boolean): boolean {
  const id = findLatestContainer(view.observed, "app", name)?.id ?? "";
  const exitCode = findFinalExitCode(view, name);
  if (state === "started") return isRunning(view, name) || exitCode !== undefined;
  if (state === "completed") return exitCode === 0 || (isOptional && exitCode !== undefined);
  if (isOptional && (exitCode !== undefined || view.probes.failing.has(id))) return true;
  return isRunning(view, name) && !view.probes.unready.has(id);
}

/** Returns the exit code of a container that its restart policy does not start again; undefined for any other. */
export function findFinalExitCode(view: LifecycleView, name: string): number | undefined {
  const { restart, retries = Number.POSITIVE_INFINITY } = findContainerLifecycle(view.lifecycle, name);
  const end = findLatestEnd(view, name);
  if (restart === undefined || end?.cause !== "exited") return undefined;
  return end.exitCode === 0 || end.failures > retries ? end.exitCode : undefined;
}

/** Returns the recorded end if it belongs to the newest container of that name. */
function findLatestEnd({ observed, ends }: LifecycleView, name: string): ContainerEnd | undefined {
  const end = ends.get(name);
  return end?.id === findLatestContainer(observed, "app", name)?.id ? end : undefined;
}

function isRunning({ observed }: LifecycleView, name: string): boolean {
  return findLatestContainer(observed, "app", name)?.state === "running";
}

/** During an update, an old pod gets the new annotation, which may name containers that the pod lacks. */
function isInPod({ pod }: LifecycleView, name: string): boolean {
  return pod.spec.containers.some((container) => container.name === name);
}
