/**
 * The fleet's roles and bindings in memory, kept current by a watch of this voter's store. It needs no leader; a
 * revoked right ends as soon as this voter has applied the change.
 */
import { isClusterRole, isClusterRoleBinding, isRole, isRoleBinding } from "#api/kinds/kind-guards.ts";
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { ClusterRoleBinding } from "#api/kinds/rbac/cluster-role-binding.ts";
import type { Role } from "#api/kinds/rbac/role.ts";
import type { RoleBinding } from "#api/kinds/rbac/role-binding.ts";
import { rbacGroup } from "#api/kinds/rbac/subject.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Logger } from "#lib/logger.ts";
import { type StoreKey, revision as toRevision } from "#store/types.ts";
import { FollowedIndex, type Index } from "../../storage/followed-index.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import type { Policy } from "./policy.ts";

const prefix = `/registry/${rbacGroup}/`;

export class PolicyCache {
  readonly #index: FollowedIndex<Kept>;

  constructor(objects: Pick<ObjectStore, "reader" | "shared">, log: Logger) {
    this.#index = new FollowedIndex({ objects, prefix, empty: () => new Kept(), log });
  }

  /** Returns the current roles and bindings. Store errors propagate. */
  current(): Promise<Policy> {
    return this.#index.current();
  }
}

class Kept implements Index, Policy {
  revision = toRevision(0);
  readonly #clusterRoles = new Map<StoreKey, ClusterRole>();
  readonly #roles = new Map<StoreKey, Role>();
  readonly #clusterRoleBindings = new Map<StoreKey, ClusterRoleBinding>();
  /** Grouped by namespace, because a request needs the bindings of only one. */
  readonly #roleBindings = new Map<string, Map<StoreKey, RoleBinding>>();

  put(key: StoreKey, object: ApiObject): void {
    if (isClusterRole(object)) this.#clusterRoles.set(key, object);
    else if (isRole(object)) this.#roles.set(key, object);
    else if (isClusterRoleBinding(object)) this.#clusterRoleBindings.set(key, object);
    else if (isRoleBinding(object)) this.#bindingsAt(key).set(key, object);
  }

  delete(key: StoreKey): void {
    this.#clusterRoles.delete(key);
    this.#roles.delete(key);
    this.#clusterRoleBindings.delete(key);
    const namespace = namespaceOf(key);
    const bindings = this.#roleBindings.get(namespace);
    if (bindings?.delete(key) && bindings.size === 0) this.#roleBindings.delete(namespace);
  }

  clusterRole(name: string): ClusterRole | undefined {
    return this.#clusterRoles.get(`${prefix}clusterroles/${name}`);
  }

  role(namespace: string, name: string): Role | undefined {
    return this.#roles.get(`${prefix}roles/${namespace}/${name}`);
  }

  clusterRoleBindings(): Iterable<ClusterRoleBinding> {
    return this.#clusterRoleBindings.values();
  }

  roleBindings(namespace: string): Iterable<RoleBinding> {
    return this.#roleBindings.get(namespace)?.values() ?? [];
  }

  namespaces(): Iterable<string> {
    return this.#roleBindings.keys();
  }

  #bindingsAt(key: StoreKey): Map<StoreKey, RoleBinding> {
    const namespace = namespaceOf(key);
    return this.#roleBindings.getOrInsert(namespace, new Map());
  }
}

/** Extracts the namespace from `/registry/<group>/rolebindings/<namespace>/<name>`. */
function namespaceOf(key: StoreKey): string {
  return key.slice(prefix.length).split("/")[1] ?? "";
}
