/**
 * Checks whether a user's rules cover the rules that he wants to grant: nobody may grant rights that he does not have.
 */
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import { pathMatches } from "./rule-allows.ts";

/** One verb on one resource or path: the smallest part of a rule. */
export interface SingleRight {
  readonly verb: string;
  readonly group?: string;
  readonly resource?: string;
  /** The name of one object; absent if the right covers all names. */
  readonly resourceName?: string;
  readonly path?: string;
}

const everything = "*";

/** Returns the rights in `wanted` that `owned` does not grant. */
export function uncoveredRights(owned: readonly PolicyRule[], wanted: readonly PolicyRule[]): SingleRight[] {
  return wanted
    .flatMap((rule) => [...expandRule(rule)])
    .filter((right) => !owned.some((rule) => coversRight(rule, right)));
}

function* expandRule(rule: PolicyRule): Generator<SingleRight> {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  for (const verb of verbs) {
    for (const path of nonResourceURLs) yield { verb, path };
    for (const group of apiGroups) {
      for (const resource of resources) {
        if (resourceNames.length === 0) yield { verb, group, resource };
        for (const resourceName of resourceNames) yield { verb, group, resource, resourceName };
      }
    }
  }
}

function coversRight(rule: PolicyRule, { verb, group, resource, resourceName, path }: SingleRight): boolean {
  const { verbs, apiGroups = [], resources = [], resourceNames = [], nonResourceURLs = [] } = rule;
  if (!includesOrWildcard(verbs, verb)) return false;
  if (path !== undefined) return nonResourceURLs.some((owned) => pathMatches(owned, path));
  if (group === undefined || resource === undefined) return false;
  if (!includesOrWildcard(apiGroups, group) || !coversResource(resources, resource)) return false;
  return resourceNames.length === 0 || (resourceName !== undefined && resourceNames.includes(resourceName));
}

function includesOrWildcard(list: readonly string[], value: string): boolean {
  return list.includes(everything) || list.includes(value);
}

/** Whether the list covers a resource. `*` covers all resources, also when a subresource follows it. */
function coversResource(resources: readonly string[], resource: string): boolean {
  if (includesOrWildcard(resources, resource)) return true;
  const [, subresource] = resource.split("/");
  return subresource !== undefined && resources.includes(`*/${subresource}`);
}

/** Formats rights as Kubernetes does, one line per resource: `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}`. */
export function formatRights(rights: readonly SingleRight[]): string {
  const verbsOf = new Map<string, string[]>();
  for (const { verb, group, resource, resourceName, path } of rights) {
    const what =
      path !== undefined
        ? `NonResourceURLs:${formatQuotedList([path])}`
        : `APIGroups:${formatQuotedList([group ?? ""])}, Resources:${formatQuotedList([resource ?? ""])}${resourceName === undefined ? "" : `, ResourceNames:${formatQuotedList([resourceName])}`}`;
    verbsOf.set(what, [...(verbsOf.get(what) ?? []), verb]);
  }
  return [...verbsOf].map(([what, verbs]) => `{${what}, Verbs:${formatQuotedList(verbs)}}`).join("\n");
}

function formatQuotedList(list: readonly string[]): string {
  return `[${list.map((text) => JSON.stringify(text)).join(" ")}]`;
}
