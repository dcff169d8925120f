/** Refusals of requests without the needed right, in Kubernetes' words. */
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import type { RequestAttributes } from "./request-attributes.ts";

/** Builds a 403 error such as `pods is forbidden: User "jane" cannot list resource "pods" in API group ""…`. */
export function forbiddenError({ user }: Identity, attributes: RequestAttributes, reason: string): ApiError {
  const why = `User ${JSON.stringify(user)} cannot ${describeAction(attributes)}${reason === "" ? "" : `: ${reason}`}`;
  if (attributes.type === "path") return ApiError.forbidden({ group: "", plural: "" }, "", why);
  const { group, resource, name } = attributes;
  return ApiError.forbidden({ group, plural: resource }, name, why);
}

function describeAction(attributes: RequestAttributes): string {
  const { verb } = attributes;
  if (attributes.type === "path") return `${verb} path "${attributes.path}"`;
  const { group, resource, subresource, namespace } = attributes;
  const what = subresource === "" ? resource : `${resource}/${subresource}`;
  const where = namespace === "" ? "at the cluster scope" : `in the namespace "${namespace}"`;
  return `${verb} resource "${what}" in API group "${group}" ${where}`;
}
