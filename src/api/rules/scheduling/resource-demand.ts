/** Adds up the resources that pods request, and reads what a board can allocate. */
import { memoize } from "#lib/memoize.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Node } from "../../kinds/node.ts";
import type { Pod } from "../../kinds/pod.ts";
import { nanoToMilli, nanoToWholeUnits, quantityMilliValue, quantityValue } from "../../meta/quantity.ts";
import { podRequests, type ResourceSpec } from "../quota/pod-amounts.ts";

export interface Demand {
  readonly cpuMilli: number;
  readonly memoryBytes: number;
  readonly pods: number;
  /**
   * Other resources by name, in whole units: `ephemeral-storage` in bytes, and those that people advertise, such as
   * `example.com/camera`.
   */
  readonly others: ReadonlyMap<string, number>;
}

/**
 * What a pod requests, as quotas count it: the sum over containers that run at the same time. Computed once for all copies
 * of a pod, which share their spec or its containers.
 */
export function podDemand({ spec }: Pick<Pod, "spec">): Demand {
  const { initContainers, resources, overhead, containers } = spec;
  // Cache by containers if possible: when the scheduler assumes a binding, it copies the spec but not the containers.
  const hasOnlyContainers = initContainers === undefined && resources === undefined && overhead === undefined;
  return hasOnlyContainers ? demandOfContainers(containers) : demandOfSpec(spec);
}

const demandOfContainers = memoize((containers: ResourceSpec["containers"]) => computeDemand({ containers }));
const demandOfSpec = memoize(computeDemand);
const noOthers: ReadonlyMap<string, number> = new Map();

function computeDemand(spec: ResourceSpec): Demand {
  const requests = podRequests({ spec });
  const others = Array.from(requests).filter(([name]) => name !== "cpu" && name !== "memory");
  return {
    cpuMilli: nanoToMilli(requests.get("cpu")?.nano ?? 0n),
    memoryBytes: nanoToWholeUnits(requests.get("memory")?.nano ?? 0n),
    pods: 1,
    others: others.length === 0 ? noOthers : new Map(others.map(([name, { nano }]) => [name, nanoToWholeUnits(nano)])),
  };
}

/** Returns the sum of the resource requests of these pods. Memoized. */
export const demandOfAll: (pods: readonly Pod[]) => Demand = memoize(sumOfDemands);

function sumOfDemands(pods: readonly Pod[]): Demand {
  let cpuMilli = 0;
  let memoryBytes = 0;
  const others = new Map<string, number>();
  for (const pod of pods) {
    const demand = podDemand(pod);
    cpuMilli += demand.cpuMilli;
    memoryBytes += demand.memoryBytes;
    if (demand.others.size > 0)
      for (const [name, amount] of demand.others) others.set(name, (others.get(name) ?? 0) + amount);
  }
  return { cpuMilli, memoryBytes, pods: pods.length, others };
}

/** The board's allocatable resources; 0 for those that it does not report. */
export const nodeAllocatable: (node: Node) => Omit<Demand, "others"> = memoize((node) => ({
  cpuMilli: quantityMilliValue(allocatableText(node, "cpu")),
  memoryBytes: quantityValue(allocatableText(node, "memory")),
  pods: quantityValue(allocatableText(node, "pods")),
}));

/** Returns a node's allocatable amount of a resource other than CPU, memory and pods. */
export function otherAllocatable(node: Node, name: string): number {
  return quantityValue(allocatableText(node, name));
}

/** Returns the allocatable quantity, or else the capacity: users advertise devices only in `capacity`. */
function allocatableText({ status }: Node, name: string): string {
  return ownValue(status.allocatable, name) ?? ownValue(status.capacity, name) ?? "0";
}
