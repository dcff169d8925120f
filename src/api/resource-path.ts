/** The URL paths of objects on the API server. */

import { percentDecode } from "#lib/percent-decode.ts";
import { apiVersionOf } from "./meta/type-meta.ts";
import type { Resource } from "./resource.ts";
import type { Subresource } from "./subresources.ts";

export interface ObjectName {
  /** The namespace; absent for cluster-scoped kinds, and for a list of all namespaces. */
  readonly namespace?: string | undefined;
  readonly name: string;
}

type Located = Pick<Resource, "group" | "version" | "plural">;

/** Returns the URL path of an API version: `/apis/apps/v1`, or `/api/v1` for the core group. */
export function versionPath(apiVersion: string): string {
  const segments = apiVersion.split("/").map(encodeURIComponent);
  return `${segments.length === 1 ? "/api" : "/apis"}/${segments.join("/")}`;
}

/** Returns the URL path of a collection, such as `/apis/apps/v1/namespaces/default/daemonsets`. */
export function collectionPath(resource: Located, namespace?: string): string {
  const { group, version, plural } = resource;
  const root = versionPath(apiVersionOf(group, version));
  return namespace === undefined
    ? `${root}/${plural}`
    : `${root}/namespaces/${encodeURIComponent(namespace)}/${plural}`;
}

/** Returns the URL path of an object or subresource, such as `/api/v1/namespaces/default/pods/web-0/status`. */
export function objectPath(resource: Located, { namespace, name }: ObjectName, subresource?: Subresource): string {
  const path = `${collectionPath(resource, namespace)}/${encodeURIComponent(name)}`;
  return subresource === undefined ? path : `${path}/${subresource}`;
}

/** Decodes the names in a URL path. A name with a slash or a bad escape stays encoded, and matches no object. */
export function decodePath(path: string): string {
  if (!path.includes("%")) return path;
  return path.replace(/[^/]+/g, (segment) => {
    const name = percentDecode(segment);
    return name === undefined || name.includes("/") ? segment : name;
  });
}
