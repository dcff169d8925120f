/** Role-based access control: a request is allowed if a rule granted to its user allows it. */
import type { Identity } from "#api/exchange.ts";
import type { Authorizer, Decision } from "../authorizer.ts";
import type { RequestAttributes } from "../request-attributes.ts";
import { grantsOf, type Policy } from "./policy.ts";
import { ruleAllows } from "./rule-allows.ts";

/** Decides a request from the given roles and bindings. Pure. */
export function decideByRoles(policy: Policy, identity: Identity, asked: RequestAttributes): Decision {
  const namespace = asked.type === "path" ? "" : asked.namespace;
  for (const { rules, reason } of grantsOf(policy, identity, namespace)) {
    if (rules.some((rule) => ruleAllows(rule, asked))) return { type: "allowed", reason };
  }
  return { type: "noOpinion", reason: "" };
}

/** Creates the RBAC authorizer, which reads the current roles and bindings for every request. */
export function rbacAuthorizer(policy: () => Promise<Policy>): Authorizer {
  return {
    async authorize(identity, asked) {
      return decideByRoles(await policy(), identity, asked);
    },
  };
}
