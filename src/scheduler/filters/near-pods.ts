/** Required pod affinity: the board must share a domain with pods that all of the pod's terms select. */
import type { Pod } from "#api/kinds/pod.ts";
import { matchesPodTerm } from "#api/rules/scheduling/other-pods.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Filter, FleetRule } from "../candidate.ts";
import { DomainCounts } from "../domain-counts.ts";

export const podAffinityFilter: FleetRule<Filter> = ({ pod, namespaceLabels }, fleet) => {
  const terms = pod.spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  if (terms.length === 0) return undefined;
  const isWanted = (other: Pod) => terms.every((term) => matchesPodTerm(term, pod, other, namespaceLabels));
  const wanted = new DomainCounts();
  for (const { node, pods } of fleet) {
    const count = pods.filter(isWanted).length;
    if (count > 0) for (const { topologyKey } of terms) wanted.add(node, topologyKey, count);
  }
  // The first pod of a group with affinity to itself has no pod to match yet, so any domain is allowed.
  const isFirst = wanted.isEmpty && isWanted(pod);
  const filter: Filter = {
    name: "near-pods",
    check: (_, { node }) =>
      terms.every(({ topologyKey }) =>
        isFirst ? ownValue(node.metadata.labels, topologyKey) !== undefined : wanted.countFor(node, topologyKey) > 0,
      ),
    explain: (placement, candidate) =>
      filter.check(placement, candidate) ? [] : ["node(s) didn't match pod affinity rules"],
  };
  return filter;
};
