/**
 * Computes the rules of aggregated ClusterRoles such as `view`, `edit` and `admin` from the roles that they select by
 * label.
 */
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { sameJson } from "#lib/same-json.ts";

/** The rules that `role` should have; undefined if it already has them, or is not aggregated. */
export function planAggregation(role: ClusterRole, all: Iterable<ClusterRole>): readonly PolicyRule[] | undefined {
  const selectors = role.aggregationRule?.clusterRoleSelectors;
  if (selectors === undefined) return undefined;
  const rules: PolicyRule[] = [];
  for (const other of sortedByName(all)) {
    const isSelf = other.metadata.name === role.metadata.name;
    if (isSelf || !selectors.some((selector) => matchesLabelSelector(selector, other.metadata.labels))) continue;
    for (const rule of other.rules ?? []) if (!rules.some((known) => sameJson(known, rule))) rules.push(rule);
  }
  return sameJson(rules, role.rules ?? []) ? undefined : rules;
}

/** Sorts the roles, so that the same roles always give the same rules and cause no needless write. */
function sortedByName(roles: Iterable<ClusterRole>): ClusterRole[] {
  return [...roles].sort((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
}
