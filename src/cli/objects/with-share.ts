/** Lets commands work for the users of one namespace, who may not read volumes, boards or backups of the whole fleet. */
import { ApiError } from "../../api/api-error.ts";
import type { ApiReply, ApiTransport } from "../../api/exchange.ts";
import { sharePath } from "../../protocol/namespace-share.ts";
import { type Overview, overviewOfNamespace } from "../../protocol/telemetry/overview.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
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

/** Limits the overview to the namespace of `-n`. Warns if the user asked for the whole fleet, and got only a share. */
export function selectOverview(overview: Overview, { namespace }: PlaceFlags, io: CliContext): Overview {
  if (namespace !== undefined) return overviewOfNamespace(overview, namespace);
  if (overview.namespace !== undefined)
    io.err(
      `Warning: this shows only the namespace ${overview.namespace}, because the whole fleet needs the ClusterRole cluster-admin: choose a namespace with -n\n`,
    );
  return overview;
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
