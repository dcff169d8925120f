/** An in-process client with only the rights of a ServiceAccount. Other in-process clients skip authorization. */
import type { ApiTransport, Identity } from "#api/exchange.ts";
import { decodePath } from "#api/resource-path.ts";
import type { ApiServer } from "../api-server.ts";
import {
  authenticatedGroup,
  type ServiceAccountRef,
  serviceAccountGroups,
  serviceAccountUser,
} from "../authentication/well-known-groups.ts";
import { forbiddenError } from "./forbidden.ts";
import { attributesOf } from "./request-attributes.ts";

/** Creates a client that acts as the account. Paths are percent-encoded; `fence` is the Raft term of its writes. */
export function accountTransport(server: ApiServer, account: ServiceAccountRef, fence?: number): ApiTransport {
  const identity: Identity = {
    user: serviceAccountUser(account),
    groups: [...serviceAccountGroups(account.namespace), authenticatedGroup],
  };
  const transport = server.asTransport(identity, fence);
  return {
    async request(request, signal) {
      const attributes = attributesOf({ ...request, path: decodePath(request.path) });
      const { type, reason } = await server.access.authorizer.authorize(identity, attributes);
      if (type === "allowed") return transport.request(request, signal);
      return { status: 403, body: forbiddenError(identity, attributes, reason).toStatus() };
    },
    watch() {
      throw new Error("a client with an account's rights cannot watch");
    },
  };
}
