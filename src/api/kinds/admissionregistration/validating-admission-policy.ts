/** ValidatingAdmissionPolicy: requests that are refused by expressions, without a webhook. */

import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { conditionSchema } from "../../meta/condition.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int64, mapList, requiredText, setOf, text } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, duplicate, invalid, required, tooMany } from "../../validation/cause.ts";
import { validateText } from "../../validation/checks.ts";
import { dnsSubdomain, labelKey } from "../../validation/names.ts";
import { matchConditionsSchema } from "./match-condition.ts";
import { matchResourcesSchema } from "./match-resources.ts";
import {
  paramKindColumn,
  paramKindSchema,
  paramRefColumn,
  paramRefSchema,
  policyNameColumn,
  validateBindingScope,
  validatePolicyNames,
  validatePolicyScope,
  variablesSchema,
} from "./policy-parts.ts";

const group = "admissionregistration.k8s.io";
const prefix = definitionPrefix.admissionregistration;
const annotationsMax = 20;

const validationSchema = define(
  `${prefix}.Validation`,
  "An expression that must hold, or the request is refused.",
  {
    expression: requiredText,
    message: text,
    reason: z.enum(["Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized"]).optional(),
    messageExpression: text,
  },
  {
    expression:
      "In CEL, with `object`, `oldObject`, `request`, `params`, `namespaceObject`, `variables`, `authorizer`.",
    message: "The message of the refusal.",
    reason: "The reason of the refusal, which decides its status code: Invalid where absent.",
    messageExpression: "An expression that makes the message.",
  },
);

const specSchema = define(
  `${prefix}.ValidatingAdmissionPolicySpec`,
  "What the policy demands, and of which requests.",
  {
    paramKind: paramKindSchema,
    matchConstraints: matchResourcesSchema.optional(),
    validations: z.array(validationSchema).optional(),
    failurePolicy: z.enum(["Fail", "Ignore"]).default("Fail"),
    auditAnnotations: z
      .array(
        define(`${prefix}.AuditAnnotation`, "An annotation in the audit log.", {
          key: requiredText,
          valueExpression: requiredText,
        }),
      )
      .optional(),
    matchConditions: matchConditionsSchema,
    variables: variablesSchema,
  },
  {
    paramKind: "The kind of the objects that bindings give as `params`.",
    matchConstraints: "The requests that the policy is about.",
    validations: "Expressions that must hold.",
    failurePolicy: "Whether requests fail or pass when an expression cannot be evaluated: Fail or Ignore.",
  },
);

const policySchema = define(
  `${prefix}.ValidatingAdmissionPolicy`,
  "Refuses requests by expressions. It has an effect where a binding names it.",
  {
    ...typeMeta(`${group}/v1`, "ValidatingAdmissionPolicy"),
    metadata: objectMetaSchema,
    spec: specSchema.prefault({}),
    status: define(`${prefix}.ValidatingAdmissionPolicyStatus`, "Written by the fleet.", {
      observedGeneration: int64,
      typeChecking: define(`${prefix}.TypeChecking`, "Mistakes in expressions that do not prevent their use.", {
        expressionWarnings: z
          .array(
            define(
              `${prefix}.ExpressionWarning`,
              "A mistake in an expression.",
              { fieldRef: requiredText, warning: requiredText },
              {
                fieldRef: "The expression: `spec.validations[0].expression`.",
                warning: "The kind that the warning applies to, and its text.",
              },
            ),
          )
          .optional(),
      }).optional(),
      conditions: mapList(conditionSchema, "type").optional(),
    }).prefault({}),
  },
  { spec: "What the policy demands, and of which requests." },
);
export type ValidatingAdmissionPolicy = z.infer<typeof policySchema>;

export const validatingAdmissionPolicyResource: Resource<ValidatingAdmissionPolicy> =
  defineResource<ValidatingAdmissionPolicy>({
    group,
    version: "v1",
    kind: "ValidatingAdmissionPolicy",
    plural: "validatingadmissionpolicies",
    categories: ["api-extensions"],
    namespaced: false,
    schema: policySchema,
    columns: [
      nameColumn,
      {
        name: "Validations",
        type: "integer",
        description: "The number of expressions that must hold.",
        cell: ({ spec }) => spec.validations?.length ?? 0,
      },
      paramKindColumn,
      ageColumn,
    ],
    desired: ({ spec }) => spec,
    initialStatus: () => ({}),
    validate: validatePolicy,
    validateSubmitted: validatePolicyNames,
  });

function validatePolicy({ metadata, spec }: ValidatingAdmissionPolicy): Cause[] {
  const { paramKind, matchConstraints, validations = [], auditAnnotations = [], matchConditions } = spec;
  const causes = validatePolicyScope({ paramKind, matchConstraints, matchConditions });
  if (validations.length + auditAnnotations.length === 0) {
    const detail = "validations or auditAnnotations must contain at least one item";
    causes.push(required("spec.validations", detail), required("spec.auditAnnotations", detail));
  }
  for (const [index, { message = "" }] of validations.entries())
    if (/[\n\r]/u.test(message.trim()))
      causes.push(invalid(`spec.validations[${index}].message`, message, "message must not contain line breaks"));
  if (auditAnnotations.length > annotationsMax)
    causes.push(tooMany("spec.auditAnnotations", auditAnnotations.length, annotationsMax));
  for (const [index, { key }] of auditAnnotations.entries()) {
    const at = `spec.auditAnnotations[${index}].key`;
    const wrong = labelKey(`${metadata.name}/${key}`);
    if (wrong !== undefined) causes.push(invalid(at, key, wrong));
    if (auditAnnotations.findIndex((other) => other.key === key) < index) causes.push(duplicate(at, key));
  }
  return causes;
}

const bindingSchema = define(
  `${prefix}.ValidatingAdmissionPolicyBinding`,
  "Puts a ValidatingAdmissionPolicy into effect.",
  {
    ...typeMeta(`${group}/v1`, "ValidatingAdmissionPolicyBinding"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.ValidatingAdmissionPolicyBindingSpec`,
      "Which policy, with which parameters, for which requests.",
      {
        policyName: z.string().default(""),
        paramRef: paramRefSchema,
        matchResources: matchResourcesSchema.optional(),
        validationActions: setOf(z.enum(["Audit", "Deny", "Warn"])).default([]),
      },
      {
        matchResources: "Restricts the requests of the policy further.",
        validationActions: "What follows from a violation: Deny, Warn and Audit.",
      },
    ).prefault({}),
  },
);
export type ValidatingAdmissionPolicyBinding = z.infer<typeof bindingSchema>;

export const validatingAdmissionPolicyBindingResource: Resource<ValidatingAdmissionPolicyBinding> =
  defineResource<ValidatingAdmissionPolicyBinding>({
    group,
    version: "v1",
    kind: "ValidatingAdmissionPolicyBinding",
    plural: "validatingadmissionpolicybindings",
    categories: ["api-extensions"],
    namespaced: false,
    schema: bindingSchema,
    columns: [nameColumn, policyNameColumn, paramRefColumn, ageColumn],
    desired: ({ spec }) => spec,
    validate: validateBinding,
    validateSubmitted: ({ spec }) => validateText(spec.policyName || undefined, dnsSubdomain, "spec.policyName"),
  });

function validateBinding({ spec }: ValidatingAdmissionPolicyBinding): Cause[] {
  const { policyName, paramRef, matchResources, validationActions: actions } = spec;
  const at = "spec.validationActions";
  const causes: Cause[] = policyName === "" ? [required("spec.policyName")] : [];
  if (actions.length === 0) causes.push(required(at, "at least one validation action is required"));
  for (const [index, action] of actions.entries())
    if (actions.indexOf(action) < index) causes.push(duplicate(`${at}[${index}]`, action));
  if (actions.includes("Deny") && actions.includes("Warn")) {
    const why = "repeating the same validation failure information in the API response and headers serves no purpose";
    causes.push(invalid(at, actions, `must not contain both Deny and Warn (${why})`));
  }
  return [...causes, ...validateBindingScope({ paramRef, matchResources })];
}
