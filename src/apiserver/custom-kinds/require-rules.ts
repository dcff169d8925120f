/** Validates CEL expressions, and checks custom resources against their CEL rules. Loads CEL only when needed. */
import { ApiError } from "#api/api-error.ts";
import { hasReadableRules, hasRules, parseStructuralSchema } from "#api/custom/structural-schema.ts";
import type { MutatingAdmissionPolicy } from "#api/kinds/admissionregistration/mutating-admission-policy.ts";
import type { ValidatingAdmissionPolicy } from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import type { AnyWebhook } from "#api/kinds/admissionregistration/webhook.ts";
import type { CustomResourceDefinition } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import {
  isDefinition,
  isMutatingConfiguration,
  isMutatingPolicy,
  isValidatingConfiguration,
  isValidatingPolicy,
} from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { withReportedFields } from "#api/reported-fields.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import type { ResultType } from "#api-machinery/cel/expression.ts";
import { sameJson } from "#lib/same-json.ts";
import type { VerbRequest } from "../verbs/verb-context.ts";

/** Validates an object's CEL expressions, and checks it against its kind's CEL rules. Throws `ApiError` (422). */
export async function checkCelRules(
  { resource, warn }: Pick<VerbRequest, "resource" | "warn">,
  object: ApiObject,
  before?: ApiObject,
): Promise<void> {
  if (isDefinition(object)) {
    const causes = await validateDefinitionRules(
      object,
      before !== undefined && isDefinition(before) ? before : undefined,
    );
    if (causes.length > 0)
      throw ApiError.invalid(resource, object.metadata.name, withReportedFields(resource, object, causes));
  }
  if (isMutatingConfiguration(object) || isValidatingConfiguration(object)) {
    const causes = await validateMatchConditions(object.webhooks ?? []);
    if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
  }
  if (isValidatingPolicy(object) || isMutatingPolicy(object)) {
    const causes = await (isMutatingPolicy(object)
      ? validateMutationExpressions(object)
      : validatePolicyExpressions(object));
    if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
  }
  if (resource.rules === undefined) return;
  const { checkRules } = await import("#api-machinery/cel/object-rules.ts");
  const { causes, warnings } = checkRules(resource.rules, object, before);
  for (const warning of warnings) warn(warning);
  if (causes.length > 0) throw ApiError.invalid(resource, object.metadata.name, causes);
}

/** Validates the CEL rules of a CRD. Unchanged schemas are skipped, so that stored rules stay valid after upgrades. */
async function validateDefinitionRules(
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
    const { validateRules } = await import("#api-machinery/cel/object-rules.ts");
    causes.push(...validateRules(structure, at));
  }
  return causes;
}

async function validateMatchConditions(webhooks: readonly Pick<AnyWebhook, "matchConditions">[]): Promise<Cause[]> {
  if (webhooks.every(({ matchConditions = [] }) => matchConditions.length === 0)) return [];
  const { requestVariables } = await import("#api-machinery/cel/request-expressions.ts");
  const { expressionFault } = await import("#api-machinery/cel/expression.ts");
  return webhooks.flatMap(({ matchConditions = [] }, at) =>
    matchConditions.flatMap(({ expression }, index) => {
      const fault = expressionFault(expression, requestVariables, "bool");
      return fault === undefined
        ? []
        : [invalid(`webhooks[${at}].matchConditions[${index}].expression`, expression, fault)];
    }),
  );
}

async function validatePolicyExpressions({ spec }: ValidatingAdmissionPolicy): Promise<Cause[]> {
  const check = await loadExpressionChecker();
  const { validations = [], auditAnnotations = [] } = spec;
  return [
    ...validateVariablesAndConditions(spec, check),
    ...validations.flatMap(({ expression, messageExpression }, at) => [
      ...check(expression, "bool", `validations[${at}].expression`),
      ...check(messageExpression, "string", `validations[${at}].messageExpression`),
    ]),
    ...auditAnnotations.flatMap(({ valueExpression }, at) =>
      check(valueExpression, "any", `auditAnnotations[${at}].valueExpression`),
    ),
  ];
}

async function validateMutationExpressions({ spec }: MutatingAdmissionPolicy): Promise<Cause[]> {
  const check = await loadExpressionChecker();
  return [
    ...validateVariablesAndConditions(spec, check),
    ...(spec.mutations ?? []).flatMap(({ applyConfiguration, jsonPatch }, at) => [
      ...check(applyConfiguration?.expression, "object", `mutations[${at}].applyConfiguration.expression`),
      ...check(jsonPatch?.expression, "patch", `mutations[${at}].jsonPatch.expression`),
    ]),
  ];
}

type Check = (text: string | undefined, result: ResultType, path: string) => Cause[];

async function loadExpressionChecker(): Promise<Check> {
  const { policyVariables } = await import("#api-machinery/cel/request-expressions.ts");
  const { expressionFault } = await import("#api-machinery/cel/expression.ts");
  return (text, result, path) => {
    const fault = text === undefined ? undefined : expressionFault(text, policyVariables, result);
    return fault === undefined ? [] : [invalid(`spec.${path}`, text, fault)];
  };
}

function validateVariablesAndConditions(
  { variables = [], matchConditions = [] }: Pick<ValidatingAdmissionPolicy["spec"], "variables" | "matchConditions">,
  check: Check,
): Cause[] {
  return [
    ...variables.flatMap(({ expression }, at) => check(expression, "any", `variables[${at}].expression`)),
    ...matchConditions.flatMap(({ expression }, at) => check(expression, "bool", `matchConditions[${at}].expression`)),
  ];
}
