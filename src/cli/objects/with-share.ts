/** Lets commands work for the users of one namespace, who may not read volumes, boards or backups of the whole fleet. */
import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiTransport } from "#api/exchange.ts";
import { sharePath } from "#protocol/namespace-share.ts";
import { type Overview, overviewOfNamespace } from "#protocol/telemetry/overview.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
import type { PlaceFlags } from "./object-options.ts";

/** Wraps the actions so that a forbidden cluster-wide request is retried, limited to the user's namespace. */
export function withNamespaceFallback<Actions extends Pick<CliActions, "connect">>(actions: Actions): Actions {
  return {
    ...actions,
    async connect(flags: PlaceFlags) {
      const fleet = await actions.connect(flags);
      return { ...fleet, api: retryInNamespace(fleet.api, flags.namespace ?? fleet.namespace) };
    },
  };
}

/** Limits the overview to the namespace of `-n`. Warns if the user asked for the whole fleet but may see only a part. */
export function selectOverview(overview: Overview, { namespace }: PlaceFlags, io: CliContext): Overview {
  if (namespace !== undefined) return overviewOfNamespace(overview, namespace);
  if (overview.namespace !== undefined)
    io.err(
      `Warning: this shows only the namespace ${overview.namespace}, because the whole fleet needs a role in all namespaces: choose a namespace with -n\n`,
    );
  return overview;
}

export function retryInNamespace(api: ApiTransport, namespace: string): ApiTransport {
  return {
    watch: (request, signal) => api.watch(request, signal),
    async request(request, signal) {
      const reply = await api.request(request, signal);
      if (reply.status !== 403 || request.path.includes("/namespaces/")) return reply;
      const shared = await api.request({ ...request, path: sharePath(namespace, request.path) }, signal);
      // If the retry is not supported, return the original 403, which names the missing permission.
      return isUnsupportedPath(shared) ? reply : shared;
    },
  };
}

/** Whether the API has no namespace-limited form of the request. A missing object has a name in its 404. */
function isUnsupportedPath({ status, body }: ApiReply): boolean {
  return status === 405 || (status === 404 && ApiError.fromReply(status, body).details?.name === undefined);
}
