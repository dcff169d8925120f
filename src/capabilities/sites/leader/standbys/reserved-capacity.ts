/** Keeps the resources, devices and host ports that standbys need free of other pods. */
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { Candidate, Filter, Placement } from "#scheduler/candidate.ts";
import { hostPortsFree } from "#scheduler/filters/host-ports-free.ts";
import { resourcesFit } from "#scheduler/filters/resources-fit.ts";
import { priorityOf } from "#scheduler/preemption.ts";
import type { HeldPods } from "./held-pods.ts";
import type { Workloads } from "./workloads.ts";

const hasCapacity = (placement: Placement, candidate: Candidate) =>
  resourcesFit.check(placement, candidate) && hostPortsFree.check(placement, candidate);

/**
 * Builds the scheduler's filter for a new pod. A reservation gives way to more important pods, to those of DaemonSets,
 * which have no other board, and to those of its own workload, whose rollout would otherwise wait for ever.
 */
export function reservedCapacityFilter(pod: Pod, held: HeldPods, workloads: Workloads): Filter | undefined {
  if (controllerOf(pod)?.kind === "DaemonSet") return undefined;
  const workload = workloads.findWanting(pod);
  const goesFirst = (other: Pod) =>
    priorityOf(other) >= priorityOf(pod) && (workload === undefined || workloads.findWanting(other) !== workload);
  const check: Filter["check"] = (placement, candidate) => {
    const { node, pods } = candidate;
    const reserved = held.listOn(node.metadata.name).filter(goesFirst);
    // A board that is full anyway is left to the usual filters, which name the missing resource.
    if (reserved.length === 0 || !hasCapacity(placement, candidate)) return true;
    return hasCapacity(placement, { node, pods: [...pods, ...reserved] });
  };
  return {
    name: "reserved-capacity",
    check,
    explain: (placement, candidate) =>
      check(placement, candidate) ? [] : ["node(s) had their capacity reserved for a standby"],
  };
}
