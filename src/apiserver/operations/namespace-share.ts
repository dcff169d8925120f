/** Serves a namespace's share of the fleet (`protocol/namespace-share.ts`), from the routes of plugins. */
import { ApiError } from "../../api/api-error.ts";
import type { OperationSources, ShareRequest, ShareRoute } from "../api-plugin.ts";
import type { RequestAttributes, Rights } from "../authorization/request-attributes.ts";
import { nameAfter } from "../streams/plugin-stream.ts";

/** To read the share, a user must see the namespace's claims and pods. To change it, the user must be able to mount claims. */
export function shareRights(namespace: string, purpose: "read" | "change"): Rights {
  const right = (verb: string, resource: string): RequestAttributes => ({
    type: "resource",
    verb,
    group: "",
    version: "v1",
    resource,
    subresource: "",
    namespace,
    name: "",
    fields: new Map(),
  });
  return purpose === "read"
    ? [right("list", "persistentvolumeclaims"), right("list", "pods")]
    : [right("patch", "persistentvolumeclaims"), right("create", "pods")];
}

/** The request must already be authorized. Throws `ApiError`: 405 if it is outside of the share. */
export function answerShare(
  routes: readonly ShareRoute[],
  sources: OperationSources,
  request: ShareRequest,
): Promise<unknown> {
  for (const route of routes.filter(({ method }) => method === request.method)) {
    const name = route.isNamed === true ? nameAfter(`${route.path}/`, request.path) : undefined;
    if (route.isNamed === true ? name !== undefined : route.path === request.path)
      return route.answer(sources, { ...request, name: name ?? "" });
  }
  throw outsideShare();
}

export function outsideShare(): ApiError {
  return ApiError.methodNotAllowed({ group: "", plural: "share" }, "this request");
}
