/** Authenticates and authorizes readers of the public topics with the API's tokens and roles. */
import type { TelemetryGate } from "#protocol/telemetry/gate.ts";
import { rightsToSubscribe } from "#protocol/telemetry/topic-rights.ts";
import type { Access } from "../authorization/create-access.ts";
import { listAttributes } from "../authorization/filtered-request.ts";

/** Users who may list objects through the API may read their topics, and nobody else. */
export function telemetryGate({ readToken, authorizer }: Pick<Access, "readToken" | "authorizer">, fleet: string) {
  return {
    ofToken: readToken,
    async mayHear(identity, filter) {
      const rights = rightsToSubscribe(fleet, filter);
      if (rights === undefined) return false;
      for (const right of rights) {
        const decision = await authorizer.authorize(identity, listAttributes(right, right.namespace));
        if (decision.type !== "allowed") return false;
      }
      return true;
    },
  } satisfies TelemetryGate;
}
