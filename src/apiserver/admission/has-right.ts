/** Lets an admission step check that the requesting user has an additional permission. */
import { isWithinNamespace } from "#api/within-namespace.ts";
import type { ResourceAttributes } from "../authorization/request-attributes.ts";
import type { AdmissionContext, AdmissionRequest } from "./admission.ts";

/** An RBAC permission. Without `namespace`, it covers the whole fleet; without `name`, all objects. */
export type Right = Pick<ResourceAttributes, "verb" | "group" | "resource"> &
  Partial<Pick<ResourceAttributes, "subresource" | "namespace" | "name">>;

export async function hasRight(
  { access }: AdmissionContext,
  request: AdmissionRequest,
  { verb, group, resource, subresource = "", namespace = "", name = "" }: Right,
): Promise<boolean> {
  if (isWithinNamespace(request.query) && namespace !== request.namespace) return false;
  const { identity } = request;
  const place = { group, version: "v1", resource, subresource, namespace, name };
  const { type } = await access.authorizer.authorize(identity, { type: "resource", verb, ...place, fields: new Map() });
  return type === "allowed";
}
