/** Applies ValidatingAdmissionPolicies to requests, with Kubernetes' messages, which name the policy and its binding. */
import { ApiError } from "#api/api-error.ts";
import {
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  validatingAdmissionPolicyBindingResource,
  validatingAdmissionPolicyResource,
} from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import { isValidatingPolicy, isValidatingPolicyBinding } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { messageOf } from "#lib/errors.ts";
import type { Submitted } from "../admission.ts";
import { type ReviewedRequest, reviewedRequest } from "../webhooks/reviewed-request.ts";
import type { Matched } from "../webhooks/rule-index.ts";
import { ConfiguredPolicies, type ConfiguredPolicy } from "./configured-policies.ts";
import { evaluatePolicy, type Violation } from "./evaluate-policy.ts";
import { readPolicyParams } from "./policy-params.ts";
import { type PolicyServices, policyExpressions } from "./policy-request.ts";

type Policy = Matched<ConfiguredPolicy<ValidatingAdmissionPolicy>>;

interface Refusal extends Violation {
  readonly policy: string;
  readonly binding: string;
}

export class AdmissionPolicies {
  readonly #services: PolicyServices;
  readonly #configured: ConfiguredPolicies<ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding>;

  constructor(services: PolicyServices) {
    this.#services = services;
    this.#configured = new ConfiguredPolicies(services, {
      policies: validatingAdmissionPolicyResource,
      bindings: validatingAdmissionPolicyBindingResource,
      isPolicy: isValidatingPolicy,
      isBinding: isValidatingPolicyBinding,
    });
  }

  get isEmpty(): boolean {
    return this.#configured.isEmpty;
  }

  /** Throws `ApiError` where a policy refuses the request. */
  async validate(submitted: Submitted): Promise<void> {
    const policies = await this.#configured.findMatching(submitted);
    if (policies.length === 0) return;
    const request = reviewedRequest(submitted, this.#services.convert);
    const refusals: Refusal[] = [];
    const audited: object[] = [];
    for (const policy of policies) {
      for await (const binding of this.#configured.bindingsFor(policy, request)) {
        const { validationActions } = binding.spec;
        const names = { policy: policy.name, binding: binding.metadata.name };
        for (const violation of await this.#violations(policy, binding, request)) {
          if (validationActions.includes("Deny")) refusals.push({ ...names, ...violation });
          if (validationActions.includes("Warn"))
            request.warn(
              `Validation failed for ValidatingAdmissionPolicy '${names.policy}' with binding '${names.binding}': ${violation.message}`,
            );
          if (validationActions.includes("Audit"))
            audited.push({ message: violation.message, ...names, expressionIndex: violation.index, validationActions });
        }
      }
    }
    if (audited.length > 0)
      request.note(
        "validation.policy.admission.k8s.io/validation_failure",
        JSON.stringify(audited.slice(0, auditedMax)),
      );
    const [first] = refusals;
    if (first !== undefined) throw refusalError(request, first);
  }

  async #violations(
    { name, spec, resource }: Policy,
    binding: ValidatingAdmissionPolicyBinding,
    request: ReviewedRequest,
  ): Promise<readonly Violation[]> {
    let params: readonly (ApiObject | null)[];
    try {
      params = await readPolicyParams(this.#services, spec, binding.spec, request.namespace);
    } catch (thrown) {
      if (spec.failurePolicy === "Ignore") return [];
      return [{ index: 0, reason: "Invalid", message: `failed to configure binding: ${messageOf(thrown)}` }];
    }
    const expressionsWith = await policyExpressions(this.#services, { resource, spec }, request);
    const found: Violation[] = [];
    for (const param of params) {
      const { violations, annotations } = await evaluatePolicy(spec, expressionsWith(param));
      found.push(...violations);
      for (const [key, value] of Object.entries(annotations)) request.note(`${name}/${key}`, value);
    }
    return found;
  }
}

const auditedMax = 50;
const codes: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 };

function refusalError({ resource, name }: ReviewedRequest, { policy, binding, reason, message }: Refusal): ApiError {
  const why = `ValidatingAdmissionPolicy '${policy}' with binding '${binding}' denied request`;
  const forbidden = ApiError.forbidden(resource, name, why);
  const whole = `${why}: ${message}`;
  const details = { ...forbidden.details, why: whole, causes: [{ message: whole }] };
  return ApiError.denied(forbidden.message, { code: codes[reason] ?? 422, reason, message, details });
}
