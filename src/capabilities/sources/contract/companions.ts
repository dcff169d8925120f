/** The account, binding and Secret that the dashboard's form makes for a source, and that are removed with it. */

export const companionLabel = ["app.kubernetes.io/managed-by", "bramble-dashboard"] as const;

export function nameCompanions({ namespace, name: sourceName }: { readonly namespace: string; readonly name: string }) {
  const name = `${sourceName}-git`;
  const apiVersion = "rbac.authorization.k8s.io/v1";
  return {
    account: { apiVersion: "v1", kind: "ServiceAccount", namespace, name },
    secret: { apiVersion: "v1", kind: "Secret", namespace, name },
    binding: { apiVersion, kind: "RoleBinding", namespace, name },
    fleetBinding: { apiVersion, kind: "ClusterRoleBinding", name: `${namespace}:${name}` },
  };
}

export function isCompanion(labels: Readonly<Record<string, string>> | undefined): boolean {
  const [key, value] = companionLabel;
  return labels?.[key] === value;
}
