/** Selects the requests that an admission policy or its binding applies to. */

import { z } from "zod";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { atomic, define, definitionPrefix, textList } from "../../meta/schema.ts";
import type { Cause } from "../../validation/cause.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { ruleFields, ruleFieldTexts, validateAdmissionRule } from "./admission-rule.ts";

const prefix = definitionPrefix.admissionregistration;

const namedRuleSchema = atomic(
  define(
    `${prefix}.NamedRuleWithOperations`,
    "Requests by operation, resource and name.",
    { resourceNames: textList, ...ruleFields },
    { resourceNames: "The names of the objects; all objects where absent.", ...ruleFieldTexts },
  ),
);

export const matchResourcesSchema = atomic(
  define(
    `${prefix}.MatchResources`,
    "Requests by their resource, their namespace and their object.",
    {
      namespaceSelector: labelSelectorSchema.default({}),
      objectSelector: labelSelectorSchema.default({}),
      resourceRules: z.array(namedRuleSchema).optional(),
      excludeResourceRules: z.array(namedRuleSchema).optional(),
      matchPolicy: z.enum(["Equivalent", "Exact"]).default("Equivalent"),
    },
    {
      namespaceSelector: "Labels of the namespaces; all where empty.",
      objectSelector: "Labels of the objects; all where empty.",
      resourceRules: "The requests; one rule must match.",
      excludeResourceRules: "Requests that are left out, whatever the other rules say.",
      matchPolicy:
        "Exact: only the versions that the rules name. Equivalent: other versions, too, converted to one of them.",
    },
  ),
);
export type MatchResources = z.infer<typeof matchResourcesSchema>;

export function validateMatchResources(match: MatchResources, path: string): Cause[] {
  const { resourceRules = [], excludeResourceRules = [] } = match;
  return [
    ...validateLabelSelector(match.namespaceSelector, `${path}.namespaceSelector`),
    ...validateLabelSelector(match.objectSelector, `${path}.objectSelector`),
    ...resourceRules.flatMap((rule, index) => validateAdmissionRule(rule, `${path}.resourceRules[${index}]`)),
    ...excludeResourceRules.flatMap((rule, index) =>
      validateAdmissionRule(rule, `${path}.excludeResourceRules[${index}]`),
    ),
  ];
}
