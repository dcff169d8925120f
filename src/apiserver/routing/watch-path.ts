/** The older way to ask for a watch: `/api/v1/watch/pods` instead of `/api/v1/pods?watch=true`. Some clients still use it. */
import type { ApiRequest } from "#api/exchange.ts";
import { fieldEquals } from "#api/selectors/field-selector.ts";
import { parseRoute } from "./route.ts";

interface Target {
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
}

/** Rewrites a legacy `/watch/` path to the `?watch=true` form; undefined for other requests. */
export function rewriteLegacyWatch(method: ApiRequest["method"], { path, query }: Target): Target | undefined {
  if (method !== "GET") return undefined;
  const [, versionPath, objects] = /^(\/api\/[^/]+|\/apis\/[^/]+\/[^/]+)\/watch(\/.+)$/u.exec(path) ?? [];
  if (versionPath === undefined || objects === undefined) return undefined;
  const route = parseRoute(versionPath + objects);
  if (route?.type !== "resource" || route.path.subresource !== undefined) return undefined;
  const { name } = route.path;
  if (name === undefined) return { path: versionPath + objects, query: { ...query, watch: "true" } };
  // Watch a single object by selecting its name in its collection.
  const fieldSelector = [query["fieldSelector"] ?? "", fieldEquals("metadata.name", name)]
    .filter((term) => term !== "")
    .join(",");
  const collection = versionPath + objects.slice(0, objects.lastIndexOf("/"));
  return { path: collection, query: { ...query, watch: "true", fieldSelector } };
}
