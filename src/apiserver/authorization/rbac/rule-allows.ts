/** Matches one rule of a role against one request. Pure; follows Kubernetes. */
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import type { PathAttributes, RequestAttributes, ResourceAttributes } from "../request-attributes.ts";

const everything = "*";

/** Whether the rule allows the request. Rules never deny; a request that no rule allows is refused. */
export function ruleAllows(rule: PolicyRule, asked: RequestAttributes): boolean {
  return asked.type === "path" ? allowsPath(rule, asked) : allowsResource(rule, asked);
}

function allowsResource(rule: PolicyRule, asked: ResourceAttributes): boolean {
  const { verbs, apiGroups = [], resources = [], resourceNames = [] } = rule;
  return (
    includesOrWildcard(verbs, asked.verb) &&
    includesOrWildcard(apiGroups, asked.group) &&
    matchesResource(resources, asked) &&
    (resourceNames.length === 0 || resourceNames.includes(asked.name))
  );
}

function allowsPath({ verbs, nonResourceURLs = [] }: PolicyRule, { verb, path }: PathAttributes): boolean {
  return includesOrWildcard(verbs, verb) && nonResourceURLs.some((pattern) => pathMatches(pattern, path));
}

function includesOrWildcard(list: readonly string[], value: string): boolean {
  return list.includes(everything) || list.includes(value);
}

/** `*` matches every resource and subresource; a rule for `pods` does not match `pods/log`. */
function matchesResource(resources: readonly string[], { resource, subresource }: ResourceAttributes): boolean {
  if (subresource === "") return includesOrWildcard(resources, resource);
  return includesOrWildcard(resources, `${resource}/${subresource}`) || resources.includes(`*/${subresource}`);
}

/** Matches a path against a pattern. `*` is a wildcard only at the end. */
export function pathMatches(pattern: string, path: string): boolean {
  if (pattern === everything || pattern === path) return true;
  return pattern.endsWith(everything) && path.startsWith(pattern.slice(0, -everything.length));
}
