/** Lets an admission step ask for a right beyond the one that the request itself needed. */
import type { ResourceAttributes } from "../authorization/request-attributes.ts";
import type { AdmissionContext, AdmissionRequest } from "./admission.ts";

/** Without `namespace`, the right is needed in the whole fleet. Without `name`, it is needed for all objects. */
export type Right = Pick<ResourceAttributes, "verb" | "group" | "resource"> &
  Partial<Pick<ResourceAttributes, "namespace" | "name">>;

export async function authorMay(
  { access }: AdmissionContext,
  { identity }: AdmissionRequest,
  { verb, group, resource, namespace = "", name = "" }: Right,
): Promise<boolean> {
  const place = { group, version: "v1", resource, subresource: "", namespace, name };
  const { type } = await access.authorizer.authorize(identity, { type: "resource", verb, ...place, fields: new Map() });
  return type === "allowed";
}
