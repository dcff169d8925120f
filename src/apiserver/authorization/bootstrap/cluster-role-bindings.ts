/** The default ClusterRoleBindings. */
import type { ClusterRoleBinding } from "#api/kinds/rbac/cluster-role-binding.ts";
import { rbacGroup, type Subject } from "#api/kinds/rbac/subject.ts";
import {
  authenticatedGroup,
  serviceAccountsGroup,
  unauthenticatedGroup,
} from "../../authentication/well-known-groups.ts";
import { defaultMetadata, rbacApiVersion } from "./rules.ts";

function groupSubject(name: string): Subject {
  return { kind: "Group", apiGroup: rbacGroup, name };
}

function userSubject(name: string): Subject {
  return { kind: "User", apiGroup: rbacGroup, name };
}

/** Builds a binding to the ClusterRole of the same name. */
function buildBinding(name: string, subjects: Subject[]): ClusterRoleBinding {
  const roleRef = { apiGroup: rbacGroup, kind: "ClusterRole", name };
  return { apiVersion: rbacApiVersion, kind: "ClusterRoleBinding", metadata: defaultMetadata(name), roleRef, subjects };
}

export const defaultClusterRoleBindings: readonly ClusterRoleBinding[] = [
  buildBinding("cluster-admin", [groupSubject("system:masters")]),
  buildBinding("system:discovery", [groupSubject(authenticatedGroup)]),
  buildBinding("system:basic-user", [groupSubject(authenticatedGroup)]),
  buildBinding("system:public-info-viewer", [groupSubject(authenticatedGroup), groupSubject(unauthenticatedGroup)]),
  buildBinding("system:monitoring", [groupSubject("system:monitoring")]),
  buildBinding("system:service-account-issuer-discovery", [groupSubject(serviceAccountsGroup)]),
  // No subjects, because the node authorizer decides for each board; the boards' group gets no rights.
  buildBinding("system:node", []),
  buildBinding("system:node-proxier", [userSubject("system:kube-proxy")]),
];
