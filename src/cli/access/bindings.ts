/** Reads and changes RoleBindings and ClusterRoleBindings. */
import { type ClusterRoleBinding, clusterRoleBindingResource } from "../../api/kinds/rbac/cluster-role-binding.ts";
import { type RoleBinding, roleBindingResource } from "../../api/kinds/rbac/role-binding.ts";
import type { ApiClient } from "../../client/api-client.ts";

export type Binding = RoleBinding | ClusterRoleBinding;

export interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string | undefined;
}

export async function listBindings(client: ApiClient, labelSelector?: string): Promise<readonly Binding[]> {
  const options = labelSelector === undefined ? {} : { labelSelector };
  const ofFleet = await client.list(clusterRoleBindingResource, options);
  const ofNamespaces = await client.list(roleBindingResource, options);
  return [...ofFleet.items, ...ofNamespaces.items];
}

/** Describes the subjects' roles, as in `view, edit in shop`. */
export function describeRoles(bindings: readonly Binding[], ...subjects: readonly Subject[]): string {
  const roles = bindings
    .filter((binding) => subjects.some((subject) => bindsSubject(binding, subject)))
    .map(({ roleRef, metadata: { namespace } }) => (namespace ? `${roleRef.name} in ${namespace}` : roleRef.name));
  return Array.from(new Set(roles)).join(", ") || "no role";
}

/** Takes the subject out of all bindings. Other subjects keep their roles. */
export async function removeSubject(client: ApiClient, bindings: readonly Binding[], subject: Subject): Promise<void> {
  for (const binding of bindings.filter((each) => bindsSubject(each, subject))) {
    const subjects = (binding.subjects ?? []).filter((each) => !matchesSubject(binding, each, subject));
    if (binding.kind === "RoleBinding") await client.update(roleBindingResource, { ...binding, subjects });
    else await client.update(clusterRoleBindingResource, { ...binding, subjects });
  }
}

export function removeBinding(client: ApiClient, binding: Binding): Promise<boolean> {
  return binding.kind === "RoleBinding"
    ? client.remove(roleBindingResource, binding)
    : client.remove(clusterRoleBindingResource, binding);
}

function bindsSubject(binding: Binding, subject: Subject): boolean {
  return binding.subjects?.some((each) => matchesSubject(binding, each, subject)) ?? false;
}

function matchesSubject({ metadata }: Binding, { kind, name, namespace }: Subject, wanted: Subject): boolean {
  if (kind !== wanted.kind || name !== wanted.name) return false;
  return kind !== "ServiceAccount" || (namespace || metadata.namespace) === wanted.namespace;
}
