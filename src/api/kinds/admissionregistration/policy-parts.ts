/** Schemas, columns and validation shared by validating and mutating admission policies. */

import { z } from "zod";
import type { Column } from "../../define-resource.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { atomic, define, definitionPrefix, mergeList, requiredText, text } from "../../meta/schema.ts";
import { orNone } from "../../printing.ts";
import { type Cause, required } from "../../validation/cause.ts";
import { validateEach, validateText } from "../../validation/checks.ts";
import type { TextRule } from "../../validation/names.ts";
import { dns1035Label } from "../../validation/names.ts";
import { type MatchCondition, validateMatchConditions } from "./match-condition.ts";
import { type MatchResources, validateMatchResources } from "./match-resources.ts";

const prefix = definitionPrefix.admissionregistration;

export const paramKindSchema = atomic(
  define(`${prefix}.ParamKind`, "The kind of the policy's parameters.", {
    apiVersion: text,
    kind: text,
  }),
).optional();
type ParamKind = z.infer<typeof paramKindSchema>;

export const variablesSchema = mergeList(
  atomic(
    define(
      `${prefix}.Variable`,
      "An expression that others use by its name.",
      { name: requiredText, expression: requiredText },
      { name: "`a` is `variables.a` in later expressions." },
    ),
  ),
  "name",
).optional();

export const paramRefSchema = atomic(
  define(
    `${prefix}.ParamRef`,
    "The objects that the policy sees as `params`.",
    {
      name: text,
      namespace: text,
      selector: labelSelectorSchema.optional(),
      parameterNotFoundAction: z.enum(["Allow", "Deny"]).optional(),
    },
    {
      namespace: "The request's own namespace where absent.",
      parameterNotFoundAction: "What becomes of requests while there is no such object: Allow or Deny.",
    },
  ),
).optional();
type ParamRef = z.infer<typeof paramRefSchema>;

export const paramKindColumn: Column<{ readonly spec: { readonly paramKind?: ParamKind } }> = {
  name: "ParamKind",
  description: "The kind of the policy's parameters.",
  cell: ({ spec: { paramKind } }) =>
    paramKind === undefined ? "<unset>" : `${paramKind.apiVersion}/${paramKind.kind}`,
};

export const policyNameColumn: Column<{ readonly spec: { readonly policyName: string } }> = {
  name: "PolicyName",
  description: "The policy.",
  cell: ({ spec }) => spec.policyName,
};

export const paramRefColumn: Column<{ readonly spec: { readonly paramRef?: ParamRef } }> = {
  name: "ParamRef",
  description: "The objects that the policy sees as `params`.",
  cell: ({ spec: { paramRef } }) => {
    if (paramRef === undefined) return "<unset>";
    const { namespace = "*", name } = paramRef;
    return name === undefined ? orNone(undefined) : `${namespace}/${name}`;
  },
};

interface PolicyScope {
  readonly paramKind: ParamKind;
  readonly matchConstraints: MatchResources | undefined;
  readonly matchConditions: readonly MatchCondition[] | undefined;
}

/** Validates the fields that select requests and parameters, without compiling CEL expressions. */
export function validatePolicyScope({ paramKind, matchConstraints, matchConditions }: PolicyScope): Cause[] {
  const causes: Cause[] = [];
  if (paramKind !== undefined)
    for (const field of ["apiVersion", "kind"] as const)
      if (paramKind[field] === undefined) causes.push(required(`spec.paramKind.${field}`));
  if (matchConstraints === undefined) causes.push(required("spec.matchConstraints"));
  else if ((matchConstraints.resourceRules ?? []).length === 0)
    causes.push(required("spec.matchConstraints.resourceRules"));
  if (matchConstraints !== undefined) causes.push(...validateMatchResources(matchConstraints, "spec.matchConstraints"));
  return [...causes, ...validateMatchConditions(matchConditions, "spec.matchConditions")];
}

interface NamingPolicy {
  readonly spec: { readonly paramKind?: ParamKind; readonly variables?: z.infer<typeof variablesSchema> };
}

const identifier: TextRule = (name) => (/^[A-Za-z_]\w*$/.test(name) ? undefined : "must be a valid CEL identifier");

export function validatePolicyNames({ spec: { paramKind, variables } }: NamingPolicy): Cause[] {
  return [
    ...validateText(paramKind?.apiVersion?.split("/").at(-1), dns1035Label, "spec.paramKind.apiVersion"),
    ...validateText(paramKind?.kind?.toLowerCase(), dns1035Label, "spec.paramKind.kind"),
    ...validateEach(variables, "spec.variables", ({ name }, path) => validateText(name, identifier, `${path}.name`)),
  ];
}

interface BindingScope {
  readonly paramRef: ParamRef;
  readonly matchResources: MatchResources | undefined;
}

export function validateBindingScope({ paramRef, matchResources }: BindingScope): Cause[] {
  const causes: Cause[] = [];
  if (paramRef !== undefined) {
    if ((paramRef.name === undefined) === (paramRef.selector === undefined))
      causes.push(required("spec.paramRef", "one of name or selector must be specified"));
    if (paramRef.parameterNotFoundAction === undefined) causes.push(required("spec.paramRef.parameterNotFoundAction"));
  }
  const matched = matchResources === undefined ? [] : validateMatchResources(matchResources, "spec.matchResources");
  return [...causes, ...matched];
}
