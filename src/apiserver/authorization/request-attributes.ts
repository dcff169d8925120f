/** The attributes of a request that rules refer to: verb, resource, namespace and name, or path. */
import type { ApiRequest } from "#api/exchange.ts";
import { parseFieldSelector } from "#api/selectors/field-selector.ts";
import { parseGoBoolean } from "../routing/query-options.ts";
import { parseRoute, type ResourcePath } from "../routing/route.ts";

export interface ResourceAttributes {
  readonly type: "resource";
  /** A request verb such as `get`, `list` or `deletecollection`, or an RBAC-only verb such as `bind`. */
  readonly verb: string;
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  /** The plural name from the path, such as `daemonsets`. */
  readonly resource: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  /** Empty for cluster-scoped kinds and for all namespaces. For a Namespace, its own name. */
  readonly namespace: string;
  /** Empty for a collection, unless a field selector narrows it to one name. */
  readonly name: string;
  /** The values that the field selector requires, by field; empty if the path names one object. */
  readonly fields: ReadonlyMap<string, string>;
}

export interface PathAttributes {
  readonly type: "path";
  /** The method in lower case. */
  readonly verb: string;
  readonly path: string;
}

export type RequestAttributes = ResourceAttributes | PathAttributes;

/** The rights that one request needs. The audit log names the first. */
export type Rights = readonly [RequestAttributes, ...RequestAttributes[]];

const noFields: ReadonlyMap<string, string> = new Map();
/** The possible numbers of path segments up to a subresource; `/api/v1/nodes/b1/proxy` splits into 6. */
const subresourceSegments = [9, 8, 7, 6];

/** Derives a request's attributes. `path` is decoded, without a trailing slash; the resource need not exist. */
export function attributesOf(request: Pick<ApiRequest, "method" | "path" | "query">): RequestAttributes {
  const { method, path, query = {} } = request;
  const place = resourcePath(path);
  if (place === undefined) return { type: "path", verb: method.toLowerCase(), path };
  const { group, version, plural, name = "", subresource = "" } = place;
  const verb = verbOf(method, name !== "", parseGoBoolean(query["watch"]) === true);
  const fields = name === "" && verb !== "create" ? requiredFields(query["fieldSelector"]) : noFields;
  return {
    type: "resource",
    verb,
    group,
    version,
    resource: plural,
    subresource,
    namespace: place.namespace ?? (group === "" && plural === "namespaces" ? name : ""),
    name: name === "" ? (fields.get("metadata.name") ?? "") : name,
    fields,
  };
}

/** Parses a resource path, ignoring segments after the subresource, as in `…/services/web/proxy/index.html`. */
function resourcePath(path: string): ResourcePath | undefined {
  const whole = parseRoute(path);
  if (whole?.type === "resource") return whole.path;
  const segments = path.split("/");
  for (const end of subresourceSegments.filter((length) => length < segments.length)) {
    const route = parseRoute(segments.slice(0, end).join("/"));
    if (route?.type === "resource") return route.path;
  }
  return undefined;
}

function verbOf(method: ApiRequest["method"], isNamed: boolean, isWatch: boolean): string {
  switch (method) {
    case "GET":
      if (isWatch) return "watch";
      return isNamed ? "get" : "list";
    case "POST":
      return "create";
    case "PUT":
      return "update";
    case "PATCH":
      return "patch";
    case "DELETE":
      return isNamed ? "delete" : "deletecollection";
  }
}

/** Returns the values that a field selector requires. A malformed selector gives none, and is refused later. */
function requiredFields(selector: string | undefined): ReadonlyMap<string, string> {
  if (selector === undefined || selector === "") return noFields;
  // The kind's fields do not matter here, so accept every field that the selector names.
  const parsed = parseFieldSelector(
    selector,
    selector.split(/[,=!]/u).map((part) => part.trim()),
  );
  if (!parsed.ok) return noFields;
  const fields = new Map<string, string>();
  for (const { field, value, isEqual } of parsed.terms) {
    if (isEqual && !fields.has(field)) fields.set(field, value);
  }
  return fields;
}
