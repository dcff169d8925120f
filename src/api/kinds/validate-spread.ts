/** Validates the topology spread constraints of a pod. */

import { type Cause, duplicate, forbidden, invalid } from "../validation/cause.ts";
import { validateChoice } from "../validation/checks.ts";
import { validateLabelSelector } from "../validation/label-selector.ts";
import type { TopologySpreadConstraint } from "./affinity.ts";
import { spreadPolicies } from "./affinity.ts";

export function validateSpread(constraints: readonly TopologySpreadConstraint[], path: string): Cause[] {
  const known = new Set<string>();
  return constraints.flatMap((constraint, index) => {
    const at = `${path}[${index}]`;
    const { topologyKey, whenUnsatisfiable } = constraint;
    const pair = `{${topologyKey}, ${whenUnsatisfiable}}`;
    const causes = validateConstraint(constraint, at);
    if (known.has(pair)) causes.push(duplicate(`${at}.{topologyKey, whenUnsatisfiable}`, pair));
    known.add(pair);
    return causes;
  });
}

function validateConstraint(constraint: TopologySpreadConstraint, path: string): Cause[] {
  const { maxSkew, minDomains, whenUnsatisfiable, labelSelector, matchLabelKeys = [] } = constraint;
  const causes = validateLabelSelector(labelSelector, `${path}.labelSelector`);
  if (maxSkew < 1) causes.push(invalid(`${path}.maxSkew`, maxSkew, "must be greater than zero"));
  if (minDomains !== undefined && minDomains < 1)
    causes.push(invalid(`${path}.minDomains`, minDomains, "must be greater than 0"));
  if (minDomains !== undefined && whenUnsatisfiable !== "DoNotSchedule") {
    const detail = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${whenUnsatisfiable}`;
    causes.push(invalid(`${path}.minDomains`, minDomains, detail));
  }
  for (const field of ["nodeAffinityPolicy", "nodeTaintsPolicy"] as const)
    causes.push(...validateChoice(constraint[field], spreadPolicies, `${path}.${field}`));
  if (matchLabelKeys.length > 0 && labelSelector === undefined)
    causes.push(forbidden(`${path}.matchLabelKeys`, "must not be specified when labelSelector is not set"));
  return causes;
}
