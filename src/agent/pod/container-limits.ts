/** Computes a container's resource limits and its OOM score adjustment. Pure. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { qosClassOf, sidecarsOf } from "#api/kinds/pod-state.ts";
import { quantityMilliValue, quantityValue } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";
import type { RuntimeContainerSpec } from "../ports/runtime.ts";

type ResourceList = Readonly<Record<string, string>>;

const cpuSharesPerCpu = 1024;
/** The kernel's minimum and maximum for CPU shares. */
export const cpuSharesMin = 2;
const cpuSharesMax = 262_144;

/** Makes the OOM killer choose the sandbox container last, because the whole pod ends with it. */
export const sandboxOomScoreAdjust = -998;

export function containerLimits(
  pod: Pod,
  container: Container,
  boardMemoryBytes: number,
): RuntimeContainerSpec["resources"] {
  const { requests } = container.resources;
  // As in Kubernetes, a container without limits of its own has those of the pod.
  const limits = { ...pod.spec.resources?.limits, ...container.resources.limits };
  return { ...toResources(limits, requests), oomScoreAdjust: oomScoreAdjust(pod, container, boardMemoryBytes) };
}

/** The CPU and memory of the whole pod; undefined unless it has resources of its own, beside those of its containers. */
export function podLimits({ spec: { resources } }: Pod): RuntimeContainerSpec["resources"] | undefined {
  const { limits, requests } = resources ?? {};
  const given = { ...requests, ...limits };
  if (ownValue(given, "cpu") === undefined && ownValue(given, "memory") === undefined) return undefined;
  return toResources(limits, requests);
}

function toResources(limits: ResourceList | undefined, requests: ResourceList | undefined) {
  const cpuMilli = quantityMilliValue(ownValue(limits, "cpu") ?? "0");
  const memoryBytes = quantityValue(ownValue(limits, "memory") ?? "0");
  const shares = Math.floor((quantityMilliValue(ownValue(requests, "cpu") ?? "0") * cpuSharesPerCpu) / 1000);
  return {
    cpuShares: Math.min(cpuSharesMax, Math.max(cpuSharesMin, shares)),
    // A limit of 0 means none.
    ...(cpuMilli > 0 && { cpuMilli }),
    ...(memoryBytes > 0 && { memoryBytes }),
  };
}

/** Formats a container's CPU and memory settings as text, so that they can be compared. */
export function limitsText(pod: Pod, container: Container): string {
  const { cpuMilli = 0, cpuShares, memoryBytes = 0 } = containerLimits(pod, container, 1);
  return [cpuMilli, cpuShares, memoryBytes].join(" ");
}

/**
 * As in Kubernetes (node-pressure-eviction, "Node out of memory behavior"): a container that requested more memory is
 * ended later.
 */
function oomScoreAdjust(pod: Pod, container: Container, boardMemoryBytes: number): number {
  const qosClass = qosClassOf(pod);
  if (qosClass === "Guaranteed") return -997;
  if (qosClass === "BestEffort") return 1000;
  const requested = requestedMemory(container.resources) + sharedMemory(pod);
  return Math.min(999, Math.max(2, 1000 - Math.floor((1000 * requested) / boardMemoryBytes)));
}

/** Returns each container's share of the memory that the pod requests beyond its containers' requests. */
function sharedMemory(pod: Pod): number {
  const { resources, containers } = pod.spec;
  const members = [...sidecarsOf(pod), ...containers];
  const requested = members.reduce((sum, member) => sum + requestedMemory(member.resources), 0);
  return Math.max(0, requestedMemory(resources) - requested) / members.length;
}

function requestedMemory(resources: Container["resources"] | undefined): number {
  return quantityValue(ownValue(resources?.requests, "memory") ?? "0");
}
