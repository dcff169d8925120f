/** Plans repairs of the default roles and bindings: creates missing ones, and adds missing rules and subjects. */
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { ClusterRoleBinding } from "#api/kinds/rbac/cluster-role-binding.ts";
import type { Subject } from "#api/kinds/rbac/subject.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { sameJson } from "#lib/same-json.ts";
import { uncoveredRights } from "../rbac/covers.ts";
import { autoUpdateAnnotation } from "./rules.ts";

/** One repair: create a missing object, replace an incomplete one, or recreate a binding with the wrong role. */
export type DefaultsStep<T> = { readonly step: "create" | "replace" | "recreate"; readonly object: T };

/** Plans the repair of roles. Rules added by users stay, and roles with autoupdate "false" are skipped. */
export function planDefaultRoles(
  wanted: readonly ClusterRole[],
  existing: ReadonlyMap<string, ClusterRole>,
): DefaultsStep<ClusterRole>[] {
  return wanted.flatMap((role): DefaultsStep<ClusterRole>[] => {
    const current = existing.get(role.metadata.name);
    if (current === undefined) return [{ step: "create", object: role }];
    return planReplacement(current, repairRole(role, current));
  });
}

/** Like `planDefaultRoles`, for bindings. */
export function planDefaultBindings(
  wanted: readonly ClusterRoleBinding[],
  existing: ReadonlyMap<string, ClusterRoleBinding>,
): DefaultsStep<ClusterRoleBinding>[] {
  return wanted.flatMap((binding): DefaultsStep<ClusterRoleBinding>[] => {
    const current = existing.get(binding.metadata.name);
    if (current === undefined) return [{ step: "create", object: binding }];
    const isSameRole = sameJson(binding.roleRef, current.roleRef);
    if (!isSameRole) return isAutoUpdateOff(current) ? [] : [{ step: "recreate", object: binding }];
    return planReplacement(current, repairBinding(binding, current));
  });
}

function planReplacement<T extends { readonly metadata: ObjectMeta }>(current: T, mended: T): DefaultsStep<T>[] {
  return isAutoUpdateOff(current) || sameJson(current, mended) ? [] : [{ step: "replace", object: mended }];
}

function isAutoUpdateOff({ metadata }: { readonly metadata: ObjectMeta }): boolean {
  return metadata.annotations?.[autoUpdateAnnotation] === "false";
}

/** Adds missing rules and metadata to a default role. An aggregated role gets its rules from a controller. */
function repairRole(wanted: ClusterRole, current: ClusterRole): ClusterRole {
  const metadata = repairMetadata(wanted.metadata, current.metadata);
  if (wanted.aggregationRule !== undefined) return { ...current, metadata, aggregationRule: wanted.aggregationRule };
  const rules = current.rules ?? [];
  const missing = (wanted.rules ?? []).filter((rule) => uncoveredRights(rules, [rule]).length > 0);
  return missing.length === 0 ? { ...current, metadata } : { ...current, metadata, rules: [...rules, ...missing] };
}

function repairBinding(wanted: ClusterRoleBinding, current: ClusterRoleBinding): ClusterRoleBinding {
  const metadata = repairMetadata(wanted.metadata, current.metadata);
  const subjects = current.subjects ?? [];
  const missing = (wanted.subjects ?? []).filter((subject) => !subjects.some((other) => isSameSubject(subject, other)));
  return missing.length === 0
    ? { ...current, metadata }
    : { ...current, metadata, subjects: [...subjects, ...missing] };
}

function isSameSubject(one: Subject, other: Subject): boolean {
  return one.kind === other.kind && one.name === other.name && one.namespace === other.namespace;
}

function repairMetadata(wanted: ObjectMeta, current: ObjectMeta): ObjectMeta {
  return {
    ...current,
    labels: { ...current.labels, ...wanted.labels },
    annotations: { ...wanted.annotations, ...current.annotations },
  };
}
