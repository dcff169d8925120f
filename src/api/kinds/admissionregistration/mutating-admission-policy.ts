/** MutatingAdmissionPolicy: objects that are changed by expressions, without a webhook. */
import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, requiredText } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, forbidden, required } from "../../validation/cause.ts";
import { matchConditionsSchema } from "./match-condition.ts";
import { matchResourcesSchema } from "./match-resources.ts";
import {
  paramKindColumn,
  paramKindSchema,
  paramRefColumn,
  paramRefSchema,
  policyNameColumn,
  validateBindingScope,
  validatePolicyScope,
  variablesSchema,
} from "./policy-parts.ts";

const group = "admissionregistration.k8s.io";
const prefix = definitionPrefix.admissionregistration;

const mutationSchema = define(
  `${prefix}.Mutation`,
  "An expression that changes the object.",
  {
    patchType: z.enum(["ApplyConfiguration", "JSONPatch"]),
    applyConfiguration: define(`${prefix}.ApplyConfiguration`, "An object that is merged into the request's.", {
      expression: requiredText,
    }).optional(),
    jsonPatch: define(`${prefix}.JSONPatch`, "Operations of a JSON patch.", { expression: requiredText }).optional(),
  },
  {
    patchType: "Which of the two it is: ApplyConfiguration or JSONPatch.",
    applyConfiguration: "`Object{…}` in CEL, merged as by server-side apply.",
    jsonPatch: "A list of `JSONPatch{…}` in CEL.",
  },
);
export type Mutation = z.infer<typeof mutationSchema>;

const policySchema = define(
  `${prefix}.MutatingAdmissionPolicy`,
  "Changes objects by expressions. It has an effect where a binding names it.",
  {
    ...typeMeta(`${group}/v1`, "MutatingAdmissionPolicy"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.MutatingAdmissionPolicySpec`,
      "What the policy changes, and in which requests.",
      {
        paramKind: paramKindSchema,
        matchConstraints: matchResourcesSchema.optional(),
        variables: variablesSchema,
        mutations: z.array(mutationSchema).optional(),
        failurePolicy: z.enum(["Fail", "Ignore"]).default("Fail"),
        matchConditions: matchConditionsSchema,
        reinvocationPolicy: z.enum(["IfNeeded", "Never"]).default("Never"),
      },
      {
        paramKind: "The kind of the objects that bindings give as `params`.",
        matchConstraints: "The requests that the policy is about.",
        mutations: "The changes, one after another.",
        failurePolicy:
          "Whether requests fail or pass unchanged when an expression cannot be evaluated: Fail or Ignore.",
        reinvocationPolicy: "Whether the policy sees objects again that have changed after it: IfNeeded or Never.",
      },
    ).prefault({}),
  },
  { spec: "What the policy changes, and in which requests." },
);
export type MutatingAdmissionPolicy = z.infer<typeof policySchema>;

export const mutatingAdmissionPolicyResource: Resource<MutatingAdmissionPolicy> =
  defineResource<MutatingAdmissionPolicy>({
    group,
    version: "v1",
    kind: "MutatingAdmissionPolicy",
    plural: "mutatingadmissionpolicies",
    namespaced: false,
    schema: policySchema,
    columns: [
      nameColumn,
      {
        name: "Mutations",
        type: "integer",
        description: "The number of changes.",
        cell: ({ spec }) => spec.mutations?.length ?? 0,
      },
      paramKindColumn,
      ageColumn,
    ],
    desired: ({ spec }) => spec,
    validate: validatePolicy,
  });

function validatePolicy({ spec }: MutatingAdmissionPolicy): Cause[] {
  const { paramKind, matchConstraints, mutations = [], matchConditions } = spec;
  const causes = validatePolicyScope({ paramKind, matchConstraints, matchConditions });
  if (mutations.length === 0) causes.push(required("spec.mutations", "mutations must contain at least one item"));
  for (const [index, { patchType, applyConfiguration, jsonPatch }] of mutations.entries()) {
    const at = `spec.mutations[${index}]`;
    const isApplied = patchType === "ApplyConfiguration";
    const [wanted, other] = isApplied ? ["applyConfiguration", "jsonPatch"] : ["jsonPatch", "applyConfiguration"];
    const [given, further] = isApplied ? [applyConfiguration, jsonPatch] : [jsonPatch, applyConfiguration];
    if (given === undefined)
      causes.push(required(`${at}.${wanted}`, `must be specified when patchType is ${patchType}`));
    if (further !== undefined)
      causes.push(forbidden(`${at}.${other}`, `may not be specified when patchType is ${patchType}`));
  }
  return causes;
}

const bindingSchema = define(
  `${prefix}.MutatingAdmissionPolicyBinding`,
  "Puts a MutatingAdmissionPolicy into effect.",
  {
    ...typeMeta(`${group}/v1`, "MutatingAdmissionPolicyBinding"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.MutatingAdmissionPolicyBindingSpec`,
      "Which policy, with which parameters, for which requests.",
      {
        policyName: z.string().default(""),
        paramRef: paramRefSchema,
        matchResources: matchResourcesSchema.optional(),
      },
      { matchResources: "Restricts the requests of the policy further." },
    ).prefault({}),
  },
);
export type MutatingAdmissionPolicyBinding = z.infer<typeof bindingSchema>;

export const mutatingAdmissionPolicyBindingResource: Resource<MutatingAdmissionPolicyBinding> =
  defineResource<MutatingAdmissionPolicyBinding>({
    group,
    version: "v1",
    kind: "MutatingAdmissionPolicyBinding",
    plural: "mutatingadmissionpolicybindings",
    namespaced: false,
    schema: bindingSchema,
    columns: [nameColumn, policyNameColumn, paramRefColumn, ageColumn],
    desired: ({ spec }) => spec,
    validate: ({ spec: { policyName, paramRef, matchResources } }) => [
      ...(policyName === "" ? [required("spec.policyName")] : []),
      ...validateBindingScope({ paramRef, matchResources }),
    ],
  });
