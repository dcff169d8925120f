import type { AnyResource } from "#api/resource.ts";
import { parseRoute } from "../routing/route.ts";

/** Names a request for the report of a blocked voter. Others read that, so it repeats only the name of a built-in kind. */
export function describeRequest(verb: string, url: string, kinds: readonly Pick<AnyResource, "plural">[]): string {
  const [path = ""] = url.split("?");
  if (path.startsWith("/openapi/")) return "a request for an OpenAPI document";
  const route = parseRoute(path);
  if (route === undefined) return `a ${verb} request`;
  if (route.type !== "resource") return "a discovery request";
  const kind = kinds.find(({ plural }) => plural === route.path.plural);
  return kind === undefined ? `a ${verb} request` : `a ${verb} request for ${kind.plural}`;
}
