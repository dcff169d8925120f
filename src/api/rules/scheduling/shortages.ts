/** Finds the resources of which a node has too little left for a pod. */
import type { Node } from "../../kinds/node.ts";
import type { Pod } from "../../kinds/pod.ts";
import { demandOfAll, nodeAllocatable, otherAllocatable, podDemand } from "./resource-demand.ts";

export interface Shortage {
  /** `cpu`, `memory`, `pods`, `example.com/camera` */
  readonly name: string;
  /** The amounts are in whole units, those of `cpu` in thousandths. */
  readonly requested: number;
  /** What the pods on the node request. */
  readonly used: number;
  readonly capacity: number;
}

/** Whether there are no `shortages`. It allocates nothing, because the scheduler asks it for every board. */
export function hasSpace(pod: Pod, node: Node, others: readonly Pod[]): boolean {
  const allocatable = nodeAllocatable(node);
  const used = demandOfAll(others);
  const wanted = podDemand(pod);
  return (
    fits(wanted.pods, used.pods, allocatable.pods) &&
    fits(wanted.cpuMilli, used.cpuMilli, allocatable.cpuMilli) &&
    fits(wanted.memoryBytes, used.memoryBytes, allocatable.memoryBytes) &&
    (wanted.others.size === 0 ||
      wanted.others
        .entries()
        .every(([name, asked]) => fits(asked, used.others.get(name) ?? 0, otherAllocatable(node, name))))
  );
}

/** Resources that the pod does not request may be overcommitted already. */
function fits(requested: number, used: number, capacity: number): boolean {
  return requested <= 0 || used + requested <= capacity;
}

/** `others` are the pods that the node runs already. */
export function shortages(pod: Pod, node: Node, others: readonly Pod[]): readonly Shortage[] {
  const allocatable = nodeAllocatable(node);
  const used = demandOfAll(others);
  const wanted = podDemand(pod);
  const short: Shortage[] = [];
  const compare = (name: string, requested: number, promised: number, capacity: number) => {
    if (!fits(requested, promised, capacity)) short.push({ name, requested, used: promised, capacity });
  };
  compare("pods", wanted.pods, used.pods, allocatable.pods);
  compare("cpu", wanted.cpuMilli, used.cpuMilli, allocatable.cpuMilli);
  compare("memory", wanted.memoryBytes, used.memoryBytes, allocatable.memoryBytes);
  for (const [name, asked] of wanted.others)
    compare(name, asked, used.others.get(name) ?? 0, otherAllocatable(node, name));
  return short;
}
