/** Finds the resources of which a node has too little left for a pod. */
import type { Node } from "../../kinds/node.ts";
import type { Pod } from "../../kinds/pod.ts";
import { demandOfAll, nodeAllocatable, otherAllocatable, podDemand } from "./resource-demand.ts";

export interface Shortage {
  /** The resource name, such as `cpu`, `memory`, `pods` or `example.com/camera`. */
  readonly name: string;
  /** The pod's request. All amounts here are in whole units, except `cpu`, which is in millicores. */
  readonly requested: number;
  /** The sum of the requests of the pods already on the node. */
  readonly used: number;
  readonly capacity: number;
}

/** Whether the pod's requests fit on the node. Runs for every board, so it builds no list of shortages. */
export function hasSpace(pod: Pod, node: Node, others: readonly Pod[]): boolean {
  const allocatable = nodeAllocatable(node);
  const used = demandOfAll(others);
  const wanted = podDemand(pod);
  return (
    requestFits(wanted.pods, used.pods, allocatable.pods) &&
    requestFits(wanted.cpuMilli, used.cpuMilli, allocatable.cpuMilli) &&
    requestFits(wanted.memoryBytes, used.memoryBytes, allocatable.memoryBytes) &&
    (wanted.others.size === 0 ||
      wanted.others
        .entries()
        .every(([name, asked]) => requestFits(asked, used.others.get(name) ?? 0, otherAllocatable(node, name))))
  );
}

/** Whether a request fits. A request of zero always fits, even if the resource is overcommitted. */
function requestFits(requested: number, used: number, capacity: number): boolean {
  return requested <= 0 || used + requested <= capacity;
}

/** Lists the resources that the node lacks for the pod. `others` are the pods already on the node. */
export function findShortages(pod: Pod, node: Node, others: readonly Pod[]): readonly Shortage[] {
  const allocatable = nodeAllocatable(node);
  const used = demandOfAll(others);
  const wanted = podDemand(pod);
  const short: Shortage[] = [];
  const compare = (name: string, requested: number, promised: number, capacity: number) => {
    if (!requestFits(requested, promised, capacity)) short.push({ name, requested, used: promised, capacity });
  };
  compare("pods", wanted.pods, used.pods, allocatable.pods);
  compare("cpu", wanted.cpuMilli, used.cpuMilli, allocatable.cpuMilli);
  compare("memory", wanted.memoryBytes, used.memoryBytes, allocatable.memoryBytes);
  for (const [name, asked] of wanted.others)
    compare(name, asked, used.others.get(name) ?? 0, otherAllocatable(node, name));
  return short;
}
