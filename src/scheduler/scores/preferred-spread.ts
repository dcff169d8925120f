/** Spread constraints with `ScheduleAnyway`: prefers domains with few of the selected pods. */
import type { FleetRule, Score } from "../candidate.ts";
import { countPodsByDomain, hasTopologyLabels } from "../spread-counts.ts";
import { normalizeScores } from "./between-extremes.ts";

export const topologySpreadScore: FleetRule<Score> = ({ pod }, fleet) => {
  const constraints = (pod.spec.topologySpreadConstraints ?? []).filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway",
  );
  if (constraints.length === 0) return undefined;
  const rules = constraints.map((constraint) => ({
    topologyKey: constraint.topologyKey,
    counts: countPodsByDomain(constraint, constraints, pod, fleet),
  }));
  const placed = fleet.filter(({ node }) => hasTopologyLabels(node, constraints));
  const rate = normalizeScores(
    placed,
    ({ node }) => -rules.reduce((sum, { topologyKey, counts }) => sum + counts.countFor(node, topologyKey), 0),
  );
  return {
    name: "preferred-spread",
    weight: 2,
    // Boards without the labels belong to no domain, and get the lowest score.
    rate: (_, candidate) => (hasTopologyLabels(candidate.node, constraints) ? rate(candidate) : 0),
  };
};
