/** Changes objects as MutatingAdmissionPolicies say, with Kubernetes' messages, which name the policy and its binding. */
import { ApiError } from "#api/api-error.ts";
import {
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type Mutation,
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
} from "#api/kinds/admissionregistration/mutating-admission-policy.ts";
import { isMutatingPolicy, isMutatingPolicyBinding } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Budget } from "#api-machinery/cel/metered.ts";
import { messageOf } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { ObjectAdmissionRequest } from "../admission.ts";
import type { Reinvocation } from "../webhooks/reinvocation.ts";
import { reviewedRequest } from "../webhooks/reviewed-request.ts";
import type { AskedAbout, Matched } from "../webhooks/rule-index.ts";
import { ConfiguredPolicies, type ConfiguredPolicy } from "./configured-policies.ts";
import { checkConditions } from "./evaluate-policy.ts";
import { readPolicyParams } from "./policy-params.ts";
import { type PolicyServices, policyExpressions } from "./policy-request.ts";

export type MutatingPolicy = Matched<ConfiguredPolicy<MutatingAdmissionPolicy>>;

/** One run of a policy, with one binding and one parameter object. */
interface Invocation {
  readonly policy: MutatingPolicy;
  readonly binding: string;
  readonly param: ApiObject | null;
}

interface Outcome {
  readonly object: ApiObject;
  /** The error messages of the mutations that failed. */
  readonly faults: readonly string[];
}

export class MutatingPolicies {
  readonly #services: PolicyServices;
  readonly #configured: ConfiguredPolicies<MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding>;

  constructor(services: PolicyServices) {
    this.#services = services;
    this.#configured = new ConfiguredPolicies(services, {
      policies: mutatingAdmissionPolicyResource,
      bindings: mutatingAdmissionPolicyBindingResource,
      isPolicy: isMutatingPolicy,
      isBinding: isMutatingPolicyBinding,
    });
  }

  get isEmpty(): boolean {
    return this.#configured.isEmpty;
  }

  findMatching(asked: AskedAbout): readonly MutatingPolicy[] | Promise<readonly MutatingPolicy[]> {
    return this.#configured.findMatching(asked);
  }

  /** Applies the policies to the object; in the second round, only those to be reinvoked. Throws `ApiError`. */
  async apply(
    policies: readonly MutatingPolicy[],
    request: ObjectAdmissionRequest,
    again: Reinvocation<unknown>,
    round: number,
  ): Promise<ApiObject> {
    let { object } = request;
    for (const policy of policies) {
      for await (const invocation of this.#invocations(policy, { ...request, object })) {
        const { binding, param } = invocation;
        const key = JSON.stringify([policy.name, binding, param?.metadata.namespace, param?.metadata.name]);
        if (round > 0 && !again.needsReinvocation(key)) continue;
        const changed = await this.#applyPolicy(invocation, { ...request, object });
        const [fault] = changed.faults;
        if (fault !== undefined && policy.spec.failurePolicy === "Fail")
          throw policyDeniedError(policy, binding, fault);
        if (!sameJson(changed.object, object)) again.recordChange();
        if (policy.spec.reinvocationPolicy === "IfNeeded") again.recordCall(key);
        object = changed.object;
      }
    }
    return object;
  }

  async *#invocations(policy: MutatingPolicy, submitted: ObjectAdmissionRequest): AsyncIterable<Invocation> {
    const request = reviewedRequest(submitted, this.#services.convert);
    for await (const { metadata, spec } of this.#configured.bindingsFor(policy, request)) {
      let params: readonly (ApiObject | null)[];
      try {
        params = await readPolicyParams(this.#services, policy.spec, spec, request.namespace);
      } catch (thrown) {
        if (policy.spec.failurePolicy === "Ignore") continue;
        throw policyDeniedError(policy, metadata.name, `failed to configure binding: ${messageOf(thrown)}`);
      }
      for (const param of params) yield { policy, binding: metadata.name, param };
    }
  }

  /** Applies a policy's mutations in order, each to the result of the one before. */
  async #applyPolicy({ policy, param }: Invocation, request: ObjectAdmissionRequest): Promise<Outcome> {
    const { requestBudget } = await import("#api-machinery/cel/request-expressions.ts");
    const budget = requestBudget();
    const reviewed = reviewedRequest(request, this.#services.convert);
    const expressions = (await policyExpressions(this.#services, policy, reviewed))(param, budget);
    const conditions = await checkConditions(policy.spec.matchConditions, expressions);
    if (!conditions.hold) return { object: request.object, faults: conditions.faults };
    let { object } = request;
    const faults: string[] = [];
    for (const mutation of policy.spec.mutations ?? []) {
      try {
        object = await this.#mutate(policy, mutation, param, { ...request, object }, budget);
      } catch (thrown) {
        faults.push(messageOf(thrown));
      }
    }
    return { object, faults };
  }

  /** Applies one mutation, or throws an error with the reason. */
  async #mutate(
    policy: MutatingPolicy,
    { applyConfiguration, jsonPatch }: Mutation,
    param: ApiObject | null,
    request: ObjectAdmissionRequest,
    budget: Budget,
  ): Promise<ApiObject> {
    const { applyTypedObject, applyTypedPatch } = await import("#api-machinery/cel/object-patches.ts");
    const reviewed = reviewedRequest(request, this.#services.convert);
    const form = reviewed.formOf(policy.resource);
    const shown = JSON.parse(JSON.stringify(await form.show(request.object)));
    const expressions = (await policyExpressions(this.#services, policy, reviewed))(param, budget);
    const changed =
      applyConfiguration === undefined
        ? applyTypedPatch(shown, await expressions.evaluate(jsonPatch?.expression ?? "", "patch"))
        : applyTypedObject(shown, await expressions.evaluate(applyConfiguration.expression, "object"), policy.resource);
    return request.settle(await form.adopt(changed, request.object));
  }
}

function policyDeniedError({ name }: MutatingPolicy, binding: string, message: string): ApiError {
  const why = `policy '${name}' with binding '${binding}' denied request`;
  return ApiError.denied(why, { code: 403, reason: "Invalid", message });
}
