import type { Identity } from "#api/exchange.ts";
import type { AskedRight, RightAnswer } from "#api-machinery/cel/functions/rights.ts";
import type { Authorizer } from "../../authorization/authorizer.ts";

/** Implements the CEL variable `authorizer` for the request's user. */
export function createCelAuthorizer(
  authorizer: Authorizer,
  identity: Identity,
): (right: AskedRight) => Promise<RightAnswer> {
  return async ({ path, verb, ...resource }) => {
    const attributes =
      path === undefined
        ? ({ type: "resource", verb, version: "*", fields: new Map(), ...resource } as const)
        : ({ type: "path", verb, path } as const);
    const { type, reason } = await authorizer.authorize(identity, attributes);
    return { allowed: type === "allowed", reason };
  };
}
