/** Refusals of requests without the needed right, in Kubernetes' words. */
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import type { RequestAttributes } from "./request-attributes.ts";

/** Builds a 403 error such as `pods is forbidden: User "jane" cannot list resource "pods" in API group ""…`. */
export function forbiddenError({ user }: Identity, attributes: RequestAttributes, reason: string): ApiError {
  const why = `User ${JSON.stringify(user)} cannot ${describeAction(attributes)}${reason === "" ? "" : `: ${reason}`}`;
  const { verb } = attributes;
  if (attributes.type === "path")
    return ApiError.forbidden({ group: "", plural: "" }, "", why).withDetails({
      missingRight: { verb, path: attributes.path },
    });
  const { group, resource, name, namespace } = attributes;
  const missingRight = { verb, resource: nameResource(attributes), ...(namespace !== "" && { namespace }) };
  return ApiError.forbidden({ group, plural: resource }, name, why).withDetails({ missingRight });
}

function nameResource({ resource, subresource }: { readonly resource: string; readonly subresource: string }): string {
  return subresource === "" ? resource : `${resource}/${subresource}`;
}

function describeAction(attributes: RequestAttributes): string {
  const { verb } = attributes;
  if (attributes.type === "path") return `${verb} path "${attributes.path}"`;
  const { group, namespace } = attributes;
  const where = namespace === "" ? "at the cluster scope" : `in the namespace "${namespace}"`;
  return `${verb} resource "${nameResource(attributes)}" in API group "${group}" ${where}`;
}
