/**
 * Refuses roles and bindings that would grant rights which their author does not have, unless a rule lets him
 * `escalate` or `bind`.
 */
import { ApiError } from "#api/api-error.ts";
import { isClusterRole, isClusterRoleBinding, isRole, isRoleBinding } from "#api/kinds/kind-guards.ts";
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import { rbacGroup } from "#api/kinds/rbac/subject.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { sameJson } from "#lib/same-json.ts";
import type { AdmissionContext, AdmissionRequest, ValidatingStep } from "../../admission/admission.ts";
import type { ResourceAttributes } from "../request-attributes.ts";
import { formatRights, uncoveredRights } from "./covers.ts";
import { grantsOf, rulesOf } from "./policy.ts";

const everyRight: readonly PolicyRule[] = [
  { verbs: ["*"], apiGroups: ["*"], resources: ["*"] },
  { verbs: ["*"], nonResourceURLs: ["*"] },
];

/** Refuses roles and bindings that grant rights the author lacks (403), or that bind a missing role (404). */
export const preventEscalation: ValidatingStep = (context, request) => {
  const { resource, operation, object, oldObject } = request;
  const isGrant = resource.group === rbacGroup && (operation === "CREATE" || operation === "UPDATE");
  if (!isGrant || object === undefined || (oldObject !== undefined && grantsSameRights(object, oldObject))) {
    return undefined;
  }
  return requireRightToGrant(context, request, object);
};

async function requireRightToGrant(
  context: AdmissionContext,
  request: AdmissionRequest,
  object: ApiObject,
): Promise<undefined> {
  if (isRole(object)) await requireRights(context, request, "escalate", object.metadata.name, object.rules ?? []);
  if (isClusterRole(object)) {
    // An aggregated role requires all permissions, because its future rules are unknown.
    const collects = object.aggregationRule !== undefined || isAggregatedRole(request.oldObject);
    const rules = collects ? everyRight : (object.rules ?? []);
    await requireRights(context, request, "escalate", object.metadata.name, rules);
  }
  if (isRoleBinding(object) || isClusterRoleBinding(object)) {
    const { roleRef } = object;
    const rules = rulesOf(await context.access.policy(), roleRef, request.namespace ?? "");
    await requireRights(
      context,
      request,
      "bind",
      roleRef.name,
      rules,
      roleRef.kind === "Role" ? "roles" : "clusterroles",
    );
  }
  return undefined;
}

function isAggregatedRole(object: ApiObject | undefined): boolean {
  return object !== undefined && isClusterRole(object) && object.aggregationRule !== undefined;
}

/** Whether an update grants the same rights. Labels are compared too, because they control role aggregation. */
function grantsSameRights(next: ApiObject, current: ApiObject): boolean {
  const grant = ({ metadata, kind, apiVersion, ...rest }: ApiObject) => ({ ...rest, labels: metadata.labels });
  return sameJson(grant(next), grant(current));
}

/** Throws `ApiError` unless the user may `verb` the role or has all its `rules`: 403, or 404 for a missing role. */
async function requireRights(
  { access }: AdmissionContext,
  { identity, namespace = "", resource, name }: AdmissionRequest,
  verb: "escalate" | "bind",
  roleName: string,
  rules: readonly PolicyRule[] | undefined,
  plural = resource.plural,
): Promise<void> {
  const core = { type: "resource", group: rbacGroup, version: "v1", subresource: "" } as const;
  const asked: ResourceAttributes = { ...core, verb, resource: plural, namespace, name: roleName, fields: new Map() };
  if ((await access.authorizer.authorize(identity, asked)).type === "allowed") return;
  if (rules === undefined) throw ApiError.notFound({ group: rbacGroup, plural }, roleName);
  const owned = [...grantsOf(await access.policy(), identity, namespace)].flatMap((grant) => grant.rules);
  const missing = uncoveredRights(owned, rules);
  if (missing.length === 0) return;
  const groups = identity.groups.map((group) => JSON.stringify(group)).join(" ");
  throw ApiError.forbidden(
    resource,
    name,
    `user ${JSON.stringify(identity.user)} (groups=[${groups}]) is attempting to grant RBAC permissions not currently held:\n${formatRights(missing)}`,
  );
}
