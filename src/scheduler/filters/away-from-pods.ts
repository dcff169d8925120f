/** Required pod anti-affinity, in both directions: the pod avoids others, and others avoid it. */
import type { Pod } from "#api/kinds/pod.ts";
import { matchesPodTerm } from "#api/rules/scheduling/other-pods.ts";
import { memoize } from "#lib/memoize.ts";
import type { Filter, FleetRule } from "../candidate.ts";
import { DomainCounts } from "../domain-counts.ts";

export const podAntiAffinityFilter: FleetRule<Filter> = ({ pod, namespaceLabels }, fleet) => {
  const terms = pod.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const avoided = new DomainCounts();
  for (const term of terms) {
    for (const { node, pods } of fleet) {
      const count = pods.filter((other) => matchesPodTerm(term, pod, other, namespaceLabels)).length;
      if (count > 0) avoided.add(node, term.topologyKey, count);
    }
  }
  return requireEmptyDomains(avoided, "away-from-pods", "node(s) didn't match pod anti-affinity rules");
};

const podsWithAntiAffinity = memoize((pods: readonly Pod[]) =>
  pods.filter(({ spec }) => spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
);

export const othersAntiAffinityFilter: FleetRule<Filter> = ({ pod, namespaceLabels }, fleet) => {
  const closed = new DomainCounts();
  for (const { node, pods } of fleet) {
    for (const other of podsWithAntiAffinity(pods)) {
      const terms = other.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
      for (const term of terms)
        if (matchesPodTerm(term, other, pod, namespaceLabels)) closed.add(node, term.topologyKey, 1);
    }
  }
  return requireEmptyDomains(closed, "kept-away-by-pods", "node(s) didn't satisfy existing pods anti-affinity rules");
};

function requireEmptyDomains(places: DomainCounts, name: string, reason: string): Filter | undefined {
  if (places.isEmpty) return undefined;
  return {
    name,
    check: (_, { node }) => places.sumOfDomains(node) === 0,
    explain: (_, { node }) => (places.sumOfDomains(node) === 0 ? [] : [reason]),
  };
}
