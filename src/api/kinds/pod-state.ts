/** Functions that derive a pod's state from its spec and status. */
import { isConditionTrue } from "../meta/condition.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import type { Container } from "./container.ts";
import type { PodSpec } from "./pod-spec.ts";
import type { PodStatus } from "./pod-status.ts";

interface WithSpec {
  readonly spec: PodSpec;
}

interface WithStatus {
  readonly status: PodStatus;
}

export function isPodReady(pod: WithStatus): boolean {
  return isConditionTrue(pod.status.conditions, "Ready");
}

/** Whether the pod has finished: its phase is Succeeded or Failed. */
export function isPodFinished(pod: WithStatus): boolean {
  return pod.status.phase === "Succeeded" || pod.status.phase === "Failed";
}

/** Whether the pod is being deleted. It may still run. */
export function isTerminating({ metadata }: Pick<ApiObject, "metadata">): boolean {
  return metadata.deletionTimestamp !== undefined;
}

/** Whether the pod has neither ended nor is being deleted. Only such a pod counts as a replica. */
export function isPodActive(pod: WithStatus & Pick<ApiObject, "metadata">): boolean {
  return !isPodFinished(pod) && !isTerminating(pod);
}

/** Returns all containers of a pod: init containers, main containers, then ephemeral containers. */
export function containersOf({ spec }: WithSpec): readonly Container[] {
  return [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])];
}

/** Whether an init container is a sidecar, which keeps running with the main containers. */
export function isSidecar(container: Container): boolean {
  return container.restartPolicy === "Always";
}

/** Returns the sidecars: init containers that keep running with the main containers. */
export function sidecarsOf({ spec }: WithSpec): readonly Container[] {
  return (spec.initContainers ?? []).filter(isSidecar);
}

/** The quality-of-service class, which decides which pod ends first when memory runs out. */
export function qosClassOf({ spec }: WithSpec): "Guaranteed" | "Burstable" | "BestEffort" {
  let isGuaranteed = true;
  let isBestEffort = true;
  const ofPod = { ...spec.resources?.requests, ...spec.resources?.limits };
  const isOfPod = Object.hasOwn(ofPod, "cpu") || Object.hasOwn(ofPod, "memory");
  const members = [...(spec.initContainers ?? []), ...spec.containers].map(({ resources }) => resources);
  for (const resources of isOfPod ? [spec.resources ?? {}] : members)
    for (const name of ["cpu", "memory"] as const) {
      const request = nonZeroAmount(resources.requests, name);
      const limit = nonZeroAmount(resources.limits, name);
      if (request !== undefined || limit !== undefined) isBestEffort = false;
      if (limit === undefined || request !== limit) isGuaranteed = false;
    }
  if (isBestEffort) return "BestEffort";
  return isGuaranteed ? "Guaranteed" : "Burstable";
}

function nonZeroAmount(list: Readonly<Record<string, string>> | undefined, name: "cpu" | "memory"): string | undefined {
  const text = list?.[name];
  return text === "0" ? undefined : text;
}
