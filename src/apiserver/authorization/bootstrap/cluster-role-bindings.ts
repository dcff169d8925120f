/** The default ClusterRoleBindings. */
import type { ClusterRoleBinding } from "../../../api/kinds/rbac/cluster-role-binding.ts";
import { rbacGroup, type Subject } from "../../../api/kinds/rbac/subject.ts";
import {
  authenticatedGroup,
  serviceAccountsGroup,
  unauthenticatedGroup,
} from "../../authentication/well-known-groups.ts";
import { defaultMetadata, rbacApiVersion } from "./rules.ts";

function group(name: string): Subject {
  return { kind: "Group", apiGroup: rbacGroup, name };
}

function user(name: string): Subject {
  return { kind: "User", apiGroup: rbacGroup, name };
}

/** Builds a binding to the ClusterRole of the same name. */
function binding(name: string, subjects: Subject[]): ClusterRoleBinding {
  const roleRef = { apiGroup: rbacGroup, kind: "ClusterRole", name };
  return { apiVersion: rbacApiVersion, kind: "ClusterRoleBinding", metadata: defaultMetadata(name), roleRef, subjects };
}

export const defaultClusterRoleBindings: readonly ClusterRoleBinding[] = [
  binding("cluster-admin", [group("system:masters")]),
  binding("system:discovery", [group(authenticatedGroup)]),
  binding("system:basic-user", [group(authenticatedGroup)]),
  binding("system:public-info-viewer", [group(authenticatedGroup), group(unauthenticatedGroup)]),
  binding("system:monitoring", [group("system:monitoring")]),
  binding("system:service-account-issuer-discovery", [group(serviceAccountsGroup)]),
  // No subjects, because the node authorizer decides for each board; the boards' group gets no rights.
  binding("system:node", []),
  binding("system:node-proxier", [user("system:kube-proxy")]),
];
