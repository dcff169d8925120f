/** Checks the rules in CEL of custom kinds, on their objects and in their definitions. CEL is loaded when it is needed. */
import { ApiError } from "../../api/api-error.ts";
import { hasReadableRules, hasRules, parseStructuralSchema } from "../../api/custom/structural-schema.ts";
import type { MutatingAdmissionPolicy } from "../../api/kinds/admissionregistration/mutating-admission-policy.ts";
import type { ValidatingAdmissionPolicy } from "../../api/kinds/admissionregistration/validating-admission-policy.ts";
import type { AnyWebhook } from "../../api/kinds/admissionregistration/webhook.ts";
import type { CustomResourceDefinition } from "../../api/kinds/apiextensions/custom-resource-definition.ts";
import {
  isDefinition,
  isMutatingConfiguration,
  isMutatingPolicy,
  isValidatingConfiguration,
  isValidatingPolicy,
} from "../../api/kinds/kind-guards.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { withReportedFields } from "../../api/reported-fields.ts";
import { type Cause, invalid } from "../../api/validation/cause.ts";
import type { ResultType } from "../../api-machinery/cel/expression.ts";
import { sameJson } from "../../lib/same-json.ts";
import type { VerbRequest } from "../verbs/verb-context.ts";

/** `before` is the object that an update changes. Throws `ApiError` (422). */
export async function requireRules(
  { resource, warn }: Pick<VerbRequest, "resource" | "warn">,
  object: ApiObject,
  before?: ApiObject,
): Promise<void> {
  if (isDefinition(object)) {
    const causes = await definitionCauses(object, before !== undefined && isDefinition(before) ? before : undefined);
    if (causes.length > 0)
      throw ApiError.invalid(resource, object.metadata.name, withReportedFields(resource, object, causes));
  }
  if (isMutatingConfiguration(object) || isValidatingConfiguration(object)) {
    const causes = await conditionCauses(object.webhooks ?? []);
    if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
  }
  if (isValidatingPolicy(object) || isMutatingPolicy(object)) {
    const causes = await (isMutatingPolicy(object) ? mutationCauses(object) : policyCauses(object));
    if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
  }
  if (resource.rules === undefined) return;
  const { checkRules } = await import("../../api-machinery/cel/object-rules.ts");
  const { causes, warnings } = checkRules(resource.rules, object, before);
  for (const warning of warnings) warn(warning);
  if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
}

/** Rules that are stored already stay valid, whatever later releases think of them. */
async function definitionCauses(
  { spec: { versions } }: CustomResourceDefinition,
  before: CustomResourceDefinition | undefined,
): Promise<Cause[]> {
  const causes: Cause[] = [];
  for (const [index, { name, schema }] of versions.entries()) {
    const old = before?.spec.versions.find((version) => version.name === name);
    if (!hasRules(schema) || (old !== undefined && sameJson(old.schema, schema))) continue;
    const structure = parseStructuralSchema(schema?.openAPIV3Schema);
    if (structure === undefined) continue;
    const at = `spec.versions[${index}].schema.openAPIV3Schema`;
    if (!hasReadableRules(schema?.openAPIV3Schema))
      causes.push(invalid(at, "…", "x-kubernetes-validations must be a list of rules, each with its text in `rule`"));
    const { validateRules } = await import("../../api-machinery/cel/object-rules.ts");
    causes.push(...validateRules(structure, at));
  }
  return causes;
}

async function conditionCauses(webhooks: readonly Pick<AnyWebhook, "matchConditions">[]): Promise<Cause[]> {
  if (webhooks.every(({ matchConditions = [] }) => matchConditions.length === 0)) return [];
  const { requestVariables } = await import("../../api-machinery/cel/request-expressions.ts");
  const { expressionFault } = await import("../../api-machinery/cel/expression.ts");
  return webhooks.flatMap(({ matchConditions = [] }, at) =>
    matchConditions.flatMap(({ expression }, index) => {
      const fault = expressionFault(expression, requestVariables, "bool");
      return fault === undefined
        ? []
        : [invalid(`webhooks[${at}].matchConditions[${index}].expression`, expression, fault)];
    }),
  );
}

async function policyCauses({ spec }: ValidatingAdmissionPolicy): Promise<Cause[]> {
  const check = await expressionCheck();
  const { validations = [], auditAnnotations = [] } = spec;
  return [
    ...scopeCauses(spec, check),
    ...validations.flatMap(({ expression, messageExpression }, at) => [
      ...check(expression, "bool", `validations[${at}].expression`),
      ...check(messageExpression, "string", `validations[${at}].messageExpression`),
    ]),
    ...auditAnnotations.flatMap(({ valueExpression }, at) =>
      check(valueExpression, "any", `auditAnnotations[${at}].valueExpression`),
    ),
  ];
}

async function mutationCauses({ spec }: MutatingAdmissionPolicy): Promise<Cause[]> {
  const check = await expressionCheck();
  return [
    ...scopeCauses(spec, check),
    ...(spec.mutations ?? []).flatMap(({ applyConfiguration, jsonPatch }, at) => [
      ...check(applyConfiguration?.expression, "object", `mutations[${at}].applyConfiguration.expression`),
      ...check(jsonPatch?.expression, "patch", `mutations[${at}].jsonPatch.expression`),
    ]),
  ];
}

type Check = (text: string | undefined, result: ResultType, path: string) => Cause[];

async function expressionCheck(): Promise<Check> {
  const { policyVariables } = await import("../../api-machinery/cel/request-expressions.ts");
  const { expressionFault } = await import("../../api-machinery/cel/expression.ts");
  return (text, result, path) => {
    const fault = text === undefined ? undefined : expressionFault(text, policyVariables, result);
    return fault === undefined ? [] : [invalid(`spec.${path}`, text, fault)];
  };
}

function scopeCauses(
  { variables = [], matchConditions = [] }: Pick<ValidatingAdmissionPolicy["spec"], "variables" | "matchConditions">,
  check: Check,
): Cause[] {
  return [
    ...variables.flatMap(({ expression }, at) => check(expression, "any", `variables[${at}].expression`)),
    ...matchConditions.flatMap(({ expression }, at) => check(expression, "bool", `matchConditions[${at}].expression`)),
  ];
}
