/** Admission policies of one kind and their bindings, kept in memory by watches. */
import type { MatchResources } from "#api/kinds/admissionregistration/match-resources.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { type StoreKey, revision as toRevision } from "#store/types.ts";
import { FollowedIndex, type Index } from "../../storage/followed-index.ts";
import { collectionPrefix } from "../../storage/object-key.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { ReviewedRequest } from "../webhooks/reviewed-request.ts";
import { type AskedAbout, type Matched, RuleIndex } from "../webhooks/rule-index.ts";
import { matchesRequest, type PolicyServices } from "./policy-request.ts";

type AnyPolicy = ApiObject & { readonly spec: { readonly matchConstraints?: MatchResources | undefined } };
type AnyBinding = ApiObject & {
  readonly spec: { readonly policyName: string; readonly matchResources?: MatchResources | undefined };
};

export interface ConfiguredPolicy<Policy extends AnyPolicy> {
  readonly name: string;
  readonly spec: Policy["spec"];
}

/** The resources and type guards of one policy kind and its binding kind. */
export interface PolicyKinds<Policy extends AnyPolicy, Binding extends AnyBinding> {
  readonly policies: Resource<Policy>;
  readonly bindings: Resource<Binding>;
  isPolicy(object: ApiObject): object is Policy;
  isBinding(object: ApiObject): object is Binding;
}

export class ConfiguredPolicies<Policy extends AnyPolicy, Binding extends AnyBinding> {
  readonly #objects: ObjectStore;
  readonly #policies: RuleIndex<ConfiguredPolicy<Policy>>;
  readonly #bindings: FollowedIndex<Bindings<Binding>>;

  constructor(services: PolicyServices, { policies, bindings, isPolicy, isBinding }: PolicyKinds<Policy, Binding>) {
    this.#objects = services.objects;
    this.#policies = new RuleIndex<ConfiguredPolicy<Policy>>(
      services,
      policies,
      (object) => (isPolicy(object) ? [{ name: object.metadata.name, spec: object.spec }] : []),
      ({ spec: { matchConstraints } }) => ({
        rules: matchConstraints?.resourceRules,
        matchPolicy: matchConstraints?.matchPolicy ?? "Equivalent",
      }),
    );
    const prefix = collectionPrefix(bindings, undefined);
    this.#bindings = new FollowedIndex({ ...services, prefix, empty: () => new Bindings(isBinding) });
  }

  get isEmpty(): boolean {
    return this.#policies.isEmpty;
  }

  findMatching(asked: AskedAbout): ReturnType<RuleIndex<ConfiguredPolicy<Policy>>["findMatching"]> {
    return this.#policies.findMatching(asked);
  }

  /** Yields the policy's bindings that match the request; none if the policy itself does not match. */
  async *bindingsFor(policy: Matched<ConfiguredPolicy<Policy>>, request: ReviewedRequest): AsyncIterable<Binding> {
    const isAbout = (match: MatchResources | undefined) =>
      matchesRequest(this.#objects, match, request, policy.resource);
    if (!(await isAbout(policy.spec.matchConstraints))) return;
    for (const binding of [...(await this.#bindings.current()).byKey.values()])
      if (binding.spec.policyName === policy.name && (await isAbout(binding.spec.matchResources))) yield binding;
  }
}

class Bindings<Binding extends AnyBinding> implements Index {
  revision = toRevision(0);
  readonly byKey = new Map<StoreKey, Binding>();
  readonly #isBinding: (object: ApiObject) => object is Binding;

  constructor(isBinding: (object: ApiObject) => object is Binding) {
    this.#isBinding = isBinding;
  }

  put(key: StoreKey, object: ApiObject): void {
    if (this.#isBinding(object)) this.byKey.set(key, object);
  }

  delete(key: StoreKey): void {
    this.byKey.delete(key);
  }
}
