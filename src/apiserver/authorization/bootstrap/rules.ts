/** A short notation for the rules of the default roles. */
import type { ClusterRole } from "#api/kinds/rbac/cluster-role.ts";
import type { PolicyRule } from "#api/kinds/rbac/policy-rule.ts";

export const rbacApiVersion = "rbac.authorization.k8s.io/v1";
/** Lets the fleet restore missing parts of a default object; "false" turns that off. */
export const autoUpdateAnnotation = "rbac.authorization.kubernetes.io/autoupdate";
const labels = { "kubernetes.io/bootstrapping": "rbac-defaults" };

export const readVerbs = ["get", "list", "watch"];
export const writeVerbs = ["create", "delete", "deletecollection", "patch", "update"];

/** Builds a rule; `resources` is a space-separated list. */
export function rule(verbs: readonly string[], group: string, resources: string): PolicyRule {
  return { verbs: [...verbs], apiGroups: [group], resources: resources.split(" ") };
}

/** Builds a rule that allows GET on space-separated `paths`. */
export function pathRule(paths: string): PolicyRule {
  return { verbs: ["get"], nonResourceURLs: paths.split(" ") };
}

/** The metadata that marks an object as a default and enables its repair. */
export function defaultMetadata(name: string, ownLabels: Readonly<Record<string, string>> = {}) {
  return { name, labels: { ...labels, ...ownLabels }, annotations: { [autoUpdateAnnotation]: "true" } };
}

/** Builds a ClusterRole; `joins` names the aggregated roles that include its rules. */
export function clusterRole(name: string, rules: readonly PolicyRule[], joins: readonly string[] = []): ClusterRole {
  const joined = Object.fromEntries(joins.map((role) => [aggregationLabel(role), "true"]));
  return {
    apiVersion: rbacApiVersion,
    kind: "ClusterRole",
    metadata: defaultMetadata(name, joined),
    rules: [...rules],
  };
}

/** Builds an aggregated ClusterRole, whose rules a controller collects from the roles with a matching label. */
export function aggregatedRole(name: string, joins: readonly string[] = []): ClusterRole {
  const clusterRoleSelectors = [{ matchLabels: { [aggregationLabel(name)]: "true" } }];
  return { ...clusterRole(name, [], joins), aggregationRule: { clusterRoleSelectors } };
}

function aggregationLabel(role: string): string {
  return `rbac.authorization.k8s.io/aggregate-to-${role}`;
}
