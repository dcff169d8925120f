/** The rules that select the requests for an admission webhook or policy, and their validation. */
import { z } from "zod";
import { choice, define, definitionPrefix, textList } from "../../meta/schema.ts";
import { type Cause, invalid, notSupported, required } from "../../validation/cause.ts";

const operations = ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"] as const;

export const ruleFields = {
  operations: z.array(choice(operations)).optional(),
  apiGroups: textList,
  apiVersions: textList,
  resources: textList,
  scope: z.enum(["*", "Cluster", "Namespaced"]).default("*"),
};
export const ruleFieldTexts = {
  operations: "CREATE, UPDATE, DELETE, CONNECT, or `*` for all of them.",
  apiGroups: "The groups of the resources; the empty text is the core group, `*` every group.",
  apiVersions: "The versions of the resources; `*` is every version.",
  resources: "Plurals such as `pods`; `pods/status` is a subresource, `pods/*` every one, `*/*` everything.",
  scope: "Cluster or Namespaced objects, or `*` for both.",
};

export const admissionRuleSchema = define(
  `${definitionPrefix.admissionregistration}.RuleWithOperations`,
  "Requests by operation and resource.",
  ruleFields,
  ruleFieldTexts,
);
export type AdmissionRule = z.infer<typeof admissionRuleSchema>;

/** Validates the rule at the field path `path`, with Kubernetes' messages. */
export function validateAdmissionRule(rule: AdmissionRule, path: string): Cause[] {
  const { operations: asked = [], apiGroups = [], apiVersions = [], resources = [] } = rule;
  const causes: Cause[] = [
    ...validateWildcard(asked, `${path}.operations`, "operations"),
    ...validateWildcard(apiGroups, `${path}.apiGroups`, "API groups"),
    ...validateWildcard(apiVersions, `${path}.apiVersions`, "API versions"),
  ];
  for (const [index, operation] of asked.entries())
    if (!operations.some((known) => known === operation))
      causes.push(notSupported(`${path}.operations[${index}]`, operation, operations));
  for (const [index, version] of apiVersions.entries())
    if (version === "") causes.push(required(`${path}.apiVersions[${index}]`));
  return [...causes, ...validateResources(resources, `${path}.resources`)];
}

function validateWildcard(values: readonly string[], path: string, what: string): Cause[] {
  if (values.length === 0) return [required(path)];
  if (values.length === 1 || !values.includes("*")) return [];
  return [invalid(path, values, `if '*' is present, must not specify other ${what}`)];
}

function validateResources(resources: readonly string[], path: string): Cause[] {
  if (resources.length === 0) return [required(path)];
  const causes: Cause[] = [];
  const seen = new Set<string>();
  for (const [index, entry] of resources.entries()) {
    const at = `${path}[${index}]`;
    if (entry === "") causes.push(required(at));
    const slash = entry.indexOf("/");
    if (slash < 0) continue;
    const covering = [`${entry.slice(0, slash)}/*`, `*/${entry.slice(slash + 1)}`];
    for (const wider of covering)
      if (seen.has(wider)) causes.push(invalid(at, entry, `if '${wider}' is present, must not specify ${entry}`));
    seen.add(entry);
  }
  if (resources.length > 1 && resources.includes("*/*"))
    causes.push(invalid(path, resources, "if '*/*' is present, must not specify other resources"));
  if (resources.includes("*") && resources.some((entry) => entry !== "*" && !entry.includes("/"))) {
    const detail = "if '*' is present, must not specify other resources without subresources";
    causes.push(invalid(path, resources, detail));
  }
  return causes;
}
