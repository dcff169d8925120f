/** Prefers the board with the largest free share of CPU and memory after the pod is placed there. */
import { demandOfAll, nodeAllocatable, podDemand } from "#api/rules/scheduling/resource-demand.ts";
import type { Score } from "../candidate.ts";

export const leastAllocated: Score = {
  name: "least-allocated",
  weight: 1,
  rate({ pod }, { node, pods }) {
    const allocatable = nodeAllocatable(node);
    const used = demandOfAll(pods);
    const asked = podDemand(pod);
    const cpu = freeShare(used.cpuMilli + asked.cpuMilli, allocatable.cpuMilli);
    const memory = freeShare(used.memoryBytes + asked.memoryBytes, allocatable.memoryBytes);
    const places = freeShare(used.pods + asked.pods, allocatable.pods);
    return (100 * (cpu + memory + places)) / 3;
  },
};

function freeShare(used: number, allocatable: number): number {
  return allocatable === 0 ? 0 : Math.max(0, 1 - used / allocatable);
}
