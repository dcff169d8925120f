/** Type-checks the expressions of a ValidatingAdmissionPolicy, and writes the warnings to its status. */

import type { KindTable } from "#api/kind-table.ts";
import type { ValidatingAdmissionPolicy } from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import { isValidatingPolicy } from "#api/kinds/kind-guards.ts";
import type { AnyResource } from "#api/resource.ts";
import { sameJson } from "#lib/same-json.ts";
import type { MutatingStep } from "./admission.ts";

type Spec = ValidatingAdmissionPolicy["spec"];

/** The most kinds that a policy is checked against, as in Kubernetes. */
const kindsMax = 10;

export const checkPolicyTypes: MutatingStep = async ({ builtInKinds }, { subresource, object, oldObject }) => {
  if (subresource !== undefined || !isValidatingPolicy(object)) return object;
  if (oldObject !== undefined && isValidatingPolicy(oldObject) && sameJson(oldObject.spec, object.spec)) return object;
  const expressionWarnings = await findTypeWarnings(object.spec, builtInKinds);
  const typeChecking = expressionWarnings.length === 0 ? {} : { expressionWarnings };
  return { ...object, status: { ...object.status, observedGeneration: object.metadata.generation, typeChecking } };
};

async function findTypeWarnings({ matchConstraints, validations = [] }: Spec, builtInKinds: KindTable) {
  const kinds = findMatchedKinds(matchConstraints, builtInKinds);
  if (kinds.length === 0) return [];
  const { typeCheckFor } = await import("#api-machinery/cel/type-check.ts");
  const { policyVariables } = await import("#api-machinery/cel/request-expressions.ts");
  const checks = kinds.map((kind) => typeCheckFor(kind, policyVariables));
  const expressions = validations.flatMap(({ expression, messageExpression = "" }, index) => [
    { fieldRef: `spec.validations[${index}].expression`, text: expression },
    { fieldRef: `spec.validations[${index}].messageExpression`, text: messageExpression },
  ]);
  return expressions.flatMap(({ fieldRef, text }) => {
    const found = text === "" ? [] : checks.flatMap((check) => check(text) ?? []);
    return found.length === 0 ? [] : [{ fieldRef, warning: found.join("\n") }];
  });
}

/** Returns the built-in kinds that the rules name explicitly. Wildcards are ignored. */
function findMatchedKinds(match: Spec["matchConstraints"], { resources }: KindTable): readonly AnyResource[] {
  const rules = match?.resourceRules ?? [];
  const isNamed = ({ group, version, plural }: AnyResource) =>
    rules.some(
      ({ apiGroups, apiVersions, resources: plurals }) =>
        apiGroups?.includes(group) && apiVersions?.includes(version) && plurals?.includes(plural),
    );
  return resources.filter(isNamed).slice(0, kindsMax);
}
