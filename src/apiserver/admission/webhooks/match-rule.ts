/** Matches the rules of webhooks and admission policies against a request. Does no I/O. */
import type { AdmissionRule } from "#api/kinds/admissionregistration/admission-rule.ts";
import type { AnyResource } from "#api/resource.ts";

export type AskedOperation = "CREATE" | "UPDATE" | "DELETE" | "CONNECT";

/** The parts of a request that admission rules match on. */
export interface AskedResource {
  readonly operation: AskedOperation;
  readonly resource: Pick<AnyResource, "group" | "version" | "plural" | "namespaced">;
  /** Empty for the object itself. */
  readonly subresource: string;
}

export function ruleMatches(rule: AdmissionRule, { operation, resource, subresource }: AskedResource): boolean {
  const { operations, apiGroups, apiVersions, resources = [], scope } = rule;
  return (
    (scope === "*" || (scope === "Namespaced") === resource.namespaced) &&
    includesOrWildcard(operations, operation) &&
    includesOrWildcard(apiGroups, resource.group) &&
    includesOrWildcard(apiVersions, resource.version) &&
    resources.some((entry) => {
      const [plural, below = ""] = entry.split("/", 2);
      return (plural === "*" || plural === resource.plural) && (below === "*" || below === subresource);
    })
  );
}

function includesOrWildcard(values: readonly string[] = [], value: string): boolean {
  return values.includes("*") || values.includes(value);
}

/**
 * Returns the API version to send to a webhook: the request's own if a rule matches it, else the first equivalent
 * version that matches, unless the match policy is Exact. Undefined if no rule matches.
 */
export function matchedVersion(
  { rules = [], matchPolicy }: { readonly rules?: readonly AdmissionRule[] | undefined; readonly matchPolicy: string },
  asked: AskedResource & { readonly resource: AnyResource },
  equivalents: readonly AnyResource[],
): AnyResource | undefined {
  if (rules.some((rule) => ruleMatches(rule, asked))) return asked.resource;
  if (matchPolicy !== "Equivalent") return undefined;
  for (const rule of rules) {
    const found = equivalents.find((resource) => ruleMatches(rule, { ...asked, resource }));
    if (found !== undefined) return found;
  }
  return undefined;
}
