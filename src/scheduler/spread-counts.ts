/** Counts the pods that one spread constraint selects, by topology domain. */
import type { TopologySpreadConstraint } from "#api/kinds/affinity.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { countsForSpread } from "#api/rules/scheduling/other-pods.ts";
import { toleratesTaints } from "#api/rules/scheduling/taints.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Candidate } from "./candidate.ts";
import { DomainCounts } from "./domain-counts.ts";

/**
 * Counts the selected pods in each topology domain. Skips boards that lack a label of any of `constraints`, or that the
 * constraint's node affinity and taint policies exclude.
 */
export function countPodsByDomain(
  constraint: TopologySpreadConstraint,
  constraints: readonly TopologySpreadConstraint[],
  pod: Pod,
  fleet: readonly Candidate[],
): DomainCounts {
  const counts = new DomainCounts();
  for (const { node, pods } of fleet) {
    if (!hasTopologyLabels(node, constraints) || !passesNodePolicies(node, constraint, pod)) continue;
    counts.add(node, constraint.topologyKey, pods.filter((other) => countsForSpread(constraint, pod, other)).length);
  }
  return counts;
}

/** Whether the board has the label of every constraint. */
export function hasTopologyLabels({ metadata }: Node, constraints: readonly TopologySpreadConstraint[]): boolean {
  return constraints.every(({ topologyKey }) => ownValue(metadata.labels, topologyKey) !== undefined);
}

function passesNodePolicies(
  node: Node,
  { nodeAffinityPolicy = "Honor", nodeTaintsPolicy = "Ignore" }: TopologySpreadConstraint,
  { spec }: Pod,
): boolean {
  return (
    (nodeAffinityPolicy === "Ignore" || matchesNodeSelectorAndAffinity(spec, node)) &&
    (nodeTaintsPolicy === "Ignore" || toleratesTaints(spec.tolerations, node.spec.taints, ["NoSchedule", "NoExecute"]))
  );
}
