/** Per-kind rules for PUT, as in Kubernetes: which kinds it creates, and which need a `resourceVersion`. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type AnyResource, qualifiedPlural } from "#api/resource.ts";
import { invalid } from "#api/validation/cause.ts";
import { forbiddenError } from "../authorization/forbidden.ts";
import type { RequestAttributes } from "../authorization/request-attributes.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

const createdByPut: ReadonlySet<string> = new Set([
  "clusterrolebindings.rbac.authorization.k8s.io",
  "clusterroles.rbac.authorization.k8s.io",
  "endpoints",
  "events",
  "events.events.k8s.io",
  "leases.coordination.k8s.io",
  "limitranges",
  "rolebindings.rbac.authorization.k8s.io",
  "roles.rbac.authorization.k8s.io",
  "runtimeclasses.node.k8s.io",
  "services",
]);

const updatedByVersion: ReadonlySet<string> = new Set([
  "leases.coordination.k8s.io",
  "poddisruptionbudgets.policy",
  "runtimeclasses.node.k8s.io",
]);

export function isCreatedByPut(resource: AnyResource): boolean {
  return createdByPut.has(qualifiedPlural(resource));
}

/**
 * Throws `ApiError` (422) if the body has no `resourceVersion` (or 0) and the kind requires one, for updates of the
 * object or of its status.
 */
export function requireVersion(resource: AnyResource, { metadata }: ApiObject): void {
  if ((metadata.resourceVersion ?? "0") !== "0") return;
  if (resource.isCustom !== true && !updatedByVersion.has(qualifiedPlural(resource))) return;
  const cause = invalid("metadata.resourceVersion", 0, "must be specified for an update");
  throw ApiError.invalid(resource, metadata.name, [cause]);
}

/** Checks the right to create: the right to update does not include it. Throws `ApiError` (403). */
export async function requireCreateRight({ access }: ServerContext, request: ObjectRequest): Promise<void> {
  const { identity, resource, namespace = "", name } = request;
  const { group, version, plural } = resource;
  const attributes: RequestAttributes = {
    type: "resource",
    verb: "create",
    group,
    version,
    resource: plural,
    subresource: "",
    namespace: group === "" && plural === "namespaces" ? name : namespace,
    name,
    fields: new Map(),
  };
  const decision = await access.authorizer.authorize(identity, attributes);
  if (decision.type !== "allowed") throw forbiddenError(identity, attributes, decision.reason);
}
