/** Preferred pod affinity and anti-affinity. */
import type { Affinity, PodAffinityTerm } from "#api/kinds/affinity.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { matchesPodTerm } from "#api/rules/scheduling/other-pods.ts";
import { memoize } from "#lib/memoize.ts";
import type { FleetRule, Score } from "../candidate.ts";
import { DomainCounts } from "../domain-counts.ts";
import { normalizeScores } from "./between-extremes.ts";

interface Preference {
  readonly weight: number;
  readonly podAffinityTerm: PodAffinityTerm;
}

const none: readonly Preference[] = [];

/** Returns the preferred pod affinity terms with positive weights, and the anti-affinity terms with negative ones. */
function weightedAffinityTerms(affinity: Affinity | undefined): readonly Preference[] {
  if (affinity === undefined) return none;
  const { podAffinity, podAntiAffinity } = affinity;
  const near = podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const away = podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  return [...near, ...away.map(({ weight, podAffinityTerm }) => ({ weight: -weight, podAffinityTerm }))];
}

const podsWithPreferences = memoize((pods: readonly Pod[]) =>
  pods.filter(({ spec }) => weightedAffinityTerms(spec.affinity).length > 0),
);

/** Scores boards by this pod's preferred affinities and, equally, by those of other pods towards it. */
export const podAffinityScore: FleetRule<Score> = ({ pod, namespaceLabels }, fleet) => {
  const own = weightedAffinityTerms(pod.spec.affinity);
  const weights = new DomainCounts();
  for (const { node, pods } of fleet) {
    const add = (terms: ReturnType<typeof weightedAffinityTerms>, owner: Pod, other: Pod) => {
      for (const { weight, podAffinityTerm: term } of terms)
        if (matchesPodTerm(term, owner, other, namespaceLabels)) weights.add(node, term.topologyKey, weight);
    };
    if (own.length > 0) for (const other of pods) add(own, pod, other);
    for (const other of podsWithPreferences(pods)) add(weightedAffinityTerms(other.spec.affinity), other, pod);
  }
  if (weights.isEmpty) return undefined;
  const rate = normalizeScores(fleet, ({ node }) => weights.sumOfDomains(node));
  return { name: "preferred-pods", weight: 2, rate: (_, candidate) => rate(candidate) };
};
