/** Parses a path of the Kubernetes API. Whether the resource exists is checked elsewhere. */
import { memoizeByText } from "#lib/memoize-by-text.ts";

/** The parts of a path such as `/apis/apps/v1/namespaces/default/daemonsets/hello/status`. */
export interface ResourcePath {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly subresource?: string;
}

export type Route =
  | { readonly type: "resource"; readonly path: ResourcePath }
  /** The discovery path `/api`. */
  | { readonly type: "coreVersions" }
  /** The discovery path `/apis`. */
  | { readonly type: "groups" }
  /** A group's discovery path, such as `/apis/apps`. */
  | { readonly type: "group"; readonly group: string }
  /** A version's discovery path, such as `/api/v1` or `/apis/apps/v1`. */
  | { readonly type: "groupVersion"; readonly group: string; readonly version: string };

/** The subresources of a namespace itself, which are not resources within it. */
const namespaceSubresources = new Set(["status", "finalize"]);

/** Parses a decoded path without a trailing slash; undefined if it is not an API path. */
export const parseRoute = memoizeByText((path): Route | undefined => {
  const [root, ...rest] = path.split("/").slice(1);
  if (rest.includes("")) return undefined;
  if (root === "api") {
    const [version, ...within] = rest;
    return version === undefined ? { type: "coreVersions" } : parseVersionPath("", version, within);
  }
  if (root !== "apis") return undefined;
  const [group, version, ...within] = rest;
  if (group === undefined) return { type: "groups" };
  return version === undefined ? { type: "group", group } : parseVersionPath(group, version, within);
});

function parseVersionPath(group: string, version: string, segments: readonly string[]): Route | undefined {
  const [first, second, third, ...more] = segments;
  if (first === undefined) return { type: "groupVersion", group, version };
  const isNamespaced =
    first === "namespaces" && second !== undefined && third !== undefined && !namespaceSubresources.has(third);
  if (isNamespaced) return resourceRoute({ group, version, plural: third, namespace: second }, more);
  return resourceRoute({ group, version, plural: first }, segments.slice(1));
}

function resourceRoute(path: ResourcePath, segments: readonly string[]): Route | undefined {
  const [name, subresource, ...more] = segments;
  if (more.length > 0) return undefined;
  return {
    type: "resource",
    path: { ...path, ...(name !== undefined && { name }), ...(subresource !== undefined && { subresource }) },
  };
}
