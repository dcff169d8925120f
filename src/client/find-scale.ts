/** Reads and writes the `scale` subresource of an object of any kind, also of one that a CustomResourceDefinition made. */

import { ApiError } from "#api/api-error.ts";
import { type Scale, scaleSchema } from "#api/kinds/autoscaling/scale.ts";
import { findSuccessor } from "#api/removed-versions.ts";
import { KindFinder, type ServedKind } from "#api/requests/kind-finder.ts";
import { qualifiedPlural } from "#api/resource.ts";
import { objectPath } from "#api/resource-path.ts";
import type { ApiClient } from "./api-client.ts";
import { successBody } from "./reply.ts";

export interface ScaledObject {
  /** The API version, such as `apps/v1`, or `v1` for the core group. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
}

export type FoundScale =
  | { readonly type: "found"; readonly path: string; readonly scale: Scale }
  /** There is no such object, or no such kind. */
  | { readonly type: "missing"; readonly why: string }
  /** The kind has no `scale`. */
  | { readonly type: "unscalable"; readonly why: string };

export async function findScale(
  client: ApiClient,
  namespace: string,
  { apiVersion, kind, name }: ScaledObject,
  signal: AbortSignal,
): Promise<FoundScale> {
  const served = await findKind(client, apiVersion, kind, signal);
  if (typeof served === "string") return { type: "missing", why: served };
  if (!served.isScalable)
    return { type: "unscalable", why: `${qualifiedPlural(served)} does not implement the scale subresource` };
  const path = objectPath(served, { namespace, name }, "scale");
  const reply = await client.transport.request({ method: "GET", path }, signal);
  if (reply.status === 404) return { type: "missing", why: ApiError.fromReply(reply.status, reply.body).message };
  return { type: "found", path, scale: scaleSchema.parse(successBody(reply)) };
}

/** Looks up a kind in the API server's discovery. Returns the reason if it is not served. */
export async function findKind(
  { transport }: ApiClient,
  apiVersion: string,
  kind: string,
  signal: AbortSignal,
): Promise<ServedKind | string> {
  const kinds = new KindFinder(async (request) => successBody(await transport.request(request, signal)));
  // As in Kubernetes, a reference still finds its object after the version that it names has been removed.
  const served = await kinds.find(findSuccessor(apiVersion, kind) ?? apiVersion, kind);
  return served ?? `no matches for kind "${kind}" in version "${apiVersion}"`;
}

/** Sets the desired replica count. Throws a conflict `ApiError` if the object has changed since its scale was read. */
export async function replaceScale(
  client: ApiClient,
  { path, scale }: Extract<FoundScale, { type: "found" }>,
  replicas: number,
  signal: AbortSignal,
): Promise<void> {
  const body = { ...scale, spec: { replicas } };
  successBody(await client.transport.request({ method: "PUT", path, body }, signal));
}
