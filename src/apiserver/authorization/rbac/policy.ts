/** The roles and bindings of the fleet, and those of them that apply to a user in a namespace. */
import type { Identity } from "#api/exchange.ts";
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { ClusterRoleBinding } from "#api/kinds/rbac/cluster-role-binding.ts";
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";
import type { Role } from "#api/kinds/rbac/role.ts";
import type { RoleBinding } from "#api/kinds/rbac/role-binding.ts";
import type { RoleRef, Subject } from "#api/kinds/rbac/subject.ts";
import { serviceAccountUser } from "../../authentication/well-known-groups.ts";

export interface Policy {
  clusterRole(name: string): ClusterRole | undefined;
  role(namespace: string, name: string): Role | undefined;
  clusterRoleBindings(): Iterable<ClusterRoleBinding>;
  roleBindings(namespace: string): Iterable<RoleBinding>;
  /** The namespaces that have RoleBindings. */
  namespaces(): Iterable<string>;
}

type Binding = ClusterRoleBinding | RoleBinding;

/** The rules that one binding grants to a user. */
export interface Grant {
  readonly rules: readonly PolicyRule[];
  /** The explanation, e.g. `RBAC: allowed by ClusterRoleBinding "view" of ClusterRole "view" to Group "devs"`. */
  readonly reason: string;
}

/** All rights of a user in the whole fleet and, if one is named, in a namespace. */
export function* grantsOf(policy: Policy, identity: Identity, namespace: string): Generator<Grant> {
  for (const binding of policy.clusterRoleBindings()) yield* grantsOfBinding(policy, binding, identity, "");
  if (namespace === "") return;
  for (const binding of policy.roleBindings(namespace)) yield* grantsOfBinding(policy, binding, identity, namespace);
}

/** The namespaces whose RoleBindings give the user a role, sorted. */
export function listOwnNamespaces(policy: Policy, identity: Identity): readonly string[] {
  const hasRole = (namespace: string) =>
    Array.from(policy.roleBindings(namespace)).some(
      (binding) => !grantsOfBinding(policy, binding, identity, namespace).next().done,
    );
  return Array.from(policy.namespaces()).filter(hasRole).sort();
}

function* grantsOfBinding(policy: Policy, binding: Binding, identity: Identity, namespace: string): Generator<Grant> {
  const { roleRef, subjects = [], kind, metadata } = binding;
  const subject = subjects.find((candidate) => matchesSubject(candidate, identity, namespace));
  if (subject === undefined) return;
  const rules = rulesOf(policy, roleRef, namespace);
  // A binding grants nothing while its role does not exist.
  if (rules === undefined) return;
  const name = namespace === "" ? metadata.name : `${metadata.name}/${namespace}`;
  yield {
    rules,
    reason: `RBAC: allowed by ${kind} "${name}" of ${roleRef.kind} "${roleRef.name}" to ${subject.kind} "${subjectName(subject, namespace)}"`,
  };
}

/** The rules of the role that a binding in `namespace` refers to; undefined where there is no such role. */
export function rulesOf(policy: Policy, { kind, name }: RoleRef, namespace: string): readonly PolicyRule[] | undefined {
  const role = kind === "Role" ? policy.role(namespace, name) : policy.clusterRole(name);
  return role === undefined ? undefined : (role.rules ?? []);
}

function matchesSubject({ kind, name, namespace }: Subject, identity: Identity, bindingNamespace: string): boolean {
  switch (kind) {
    case "User":
      return name === identity.user;
    case "Group":
      return identity.groups.includes(name);
    case "ServiceAccount": {
      const home = namespace || bindingNamespace;
      return home !== "" && serviceAccountUser({ namespace: home, name }) === identity.user;
    }
    default:
      return false;
  }
}

function subjectName({ kind, name, namespace }: Subject, bindingNamespace: string): string {
  return kind === "ServiceAccount" ? `${name}/${namespace || bindingNamespace}` : name;
}
