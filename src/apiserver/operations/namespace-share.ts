/** Serves one namespace's part of fleet-wide data (its "share"), through the routes of plugins. */
import { ApiError } from "#api/api-error.ts";
import type { OperationSources, ShareRequest, ShareRoute } from "../api-plugin.ts";
import type { RequestAttributes, Rights } from "../authorization/request-attributes.ts";
import { nameAfterPrefix } from "../streams/plugin-stream.ts";

/** The rights needed for a namespace's data: listing claims and pods to read, mounting claims to change. */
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

/** Passes an authorized request to the matching route. Throws `ApiError`: 405 if no route matches. */
export function answerShare(
  routes: readonly ShareRoute[],
  sources: OperationSources,
  request: ShareRequest,
): Promise<unknown> {
  for (const route of routes.filter(({ method }) => method === request.method)) {
    const name = route.isNamed === true ? nameAfterPrefix(`${route.path}/`, request.path) : undefined;
    if (route.isNamed === true ? name !== undefined : route.path === request.path)
      return route.answer(sources, { ...request, name: name ?? "" });
  }
  throw outsideShareError();
}

export function outsideShareError(): ApiError {
  return ApiError.methodNotAllowed({ group: "", plural: "share" }, "this request");
}
