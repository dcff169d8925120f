/** Lets commands work for the users of one namespace, who may not read volumes, boards or backups of the whole fleet. */
import { ApiError } from "../../api/api-error.ts";
import type { ApiReply, ApiTransport } from "../../api/exchange.ts";
import { sharePath } from "../../protocol/namespace-share.ts";
import type { CliActions } from "../cli-actions.ts";
import type { PlaceFlags } from "./object-options.ts";

/** Returns actions whose connections repeat a refused request for the namespace's share of the fleet. */
export function withNamespaceShare<Actions extends Pick<CliActions, "connect">>(actions: Actions): Actions {
  return {
    ...actions,
    async connect(flags: PlaceFlags) {
      const fleet = await actions.connect(flags);
      return { ...fleet, api: fallBackToShare(fleet.api, flags.namespace ?? fleet.namespace) };
    },
  };
}

function fallBackToShare(api: ApiTransport, namespace: string): ApiTransport {
  return {
    watch: (request, signal) => api.watch(request, signal),
    async request(request, signal) {
      const reply = await api.request(request, signal);
      if (reply.status !== 403 || request.path.includes("/namespaces/")) return reply;
      const shared = await api.request({ ...request, path: sharePath(namespace, request.path) }, signal);
      // The first refusal names the right that a request outside of the share needs.
      return isOutsideShare(shared) ? reply : shared;
    },
  };
}

/** A voter of an earlier release has no such path. Its 404 must not pass for a missing object. */
function isOutsideShare({ status, body }: ApiReply): boolean {
  return status === 405 || (status === 404 && ApiError.fromReply(status, body).details?.name === undefined);
}
