/**
 * Spread constraints with `DoNotSchedule`: with this pod, no domain may have `maxSkew` more pods than the emptiest one.
 */
import { countsForSpread } from "#api/rules/scheduling/other-pods.ts";
import type { Filter, FleetRule } from "../candidate.ts";
import { countPodsByDomain, hasTopologyLabels } from "../spread-counts.ts";

const uneven = "node(s) didn't match pod topology spread constraints";

export const topologySpreadFilter: FleetRule<Filter> = ({ pod }, fleet) => {
  const constraints = (pod.spec.topologySpreadConstraints ?? []).filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule",
  );
  if (constraints.length === 0) return undefined;
  const rules = constraints.map((constraint) => {
    const { topologyKey, maxSkew, minDomains = 1 } = constraint;
    const counts = countPodsByDomain(constraint, constraints, pod, fleet);
    const all = counts.allCounts(topologyKey);
    // With fewer domains than `minDomains`, the missing ones count as empty.
    const fewest = all.length < minDomains ? 0 : Math.min(...all);
    const itself = countsForSpread(constraint, pod, pod) ? 1 : 0;
    return { topologyKey, counts, countMax: maxSkew + fewest - itself };
  });
  const filter: Filter = {
    name: "evenly-spread",
    check: (placement, candidate) => filter.explain(placement, candidate).length === 0,
    explain(_, { node }) {
      if (!hasTopologyLabels(node, constraints)) return [`${uneven} (missing required label)`];
      const isUneven = rules.some(({ topologyKey, counts, countMax }) => counts.countFor(node, topologyKey) > countMax);
      return isUneven ? [uneven] : [];
    },
  };
  return filter;
};
