/** The interface of authorizers, which decide whether a request is allowed. */
import type { Identity } from "#api/exchange.ts";
import type { RequestAttributes } from "./request-attributes.ts";

export type Decision =
  | { readonly type: "allowed"; readonly reason: string }
  /** Final: other authorizers are not asked. */
  | { readonly type: "denied"; readonly reason: string }
  /** Refused unless another authorizer allows it. */
  | { readonly type: "noOpinion"; readonly reason: string };

export interface Authorizer {
  authorize(identity: Identity, attributes: RequestAttributes): Promise<Decision>;
}

const mastersGroup = "system:masters";

/** Allows everything to the group `system:masters`, so that no rule can lock out the fleet's administrator. */
export const mastersAuthorizer: Authorizer = {
  async authorize({ groups }) {
    return groups.includes(mastersGroup) ? { type: "allowed", reason: "" } : { type: "noOpinion", reason: "" };
  },
};

/** Combines authorizers; the first one that allows or denies decides. */
export function unionAuthorizer(authorizers: readonly Authorizer[]): Authorizer {
  return {
    async authorize(identity, attributes) {
      const reasons: string[] = [];
      for (const authorizer of authorizers) {
        const decision = await authorizer.authorize(identity, attributes);
        if (decision.type !== "noOpinion") return decision;
        if (decision.reason !== "") reasons.push(decision.reason);
      }
      return { type: "noOpinion", reason: reasons.join("\n") };
    },
  };
}
