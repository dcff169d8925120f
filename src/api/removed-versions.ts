/** API versions that Kubernetes has removed, and that manifests still name. */

export interface RemovedVersion {
  readonly apiVersion: string;
  readonly kind: string;
  /** The `apiVersion` in which the kind is served. */
  readonly successor: string;
}

/** By group: the successor, the removed versions, and their kinds. */
const groups: Readonly<Record<string, readonly [successor: string, removed: string, kinds: string]>> = {
  "admissionregistration.k8s.io": [
    "v1",
    "v1beta1",
    "MutatingWebhookConfiguration ValidatingWebhookConfiguration ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding",
  ],
  "apiextensions.k8s.io": ["v1", "v1beta1", "CustomResourceDefinition"],
  "apiregistration.k8s.io": ["v1", "v1beta1", "APIService"],
  apps: ["v1", "v1beta1 v1beta2", "DaemonSet Deployment ReplicaSet StatefulSet"],
  "authentication.k8s.io": ["v1", "v1alpha1 v1beta1", "SelfSubjectReview"],
  autoscaling: ["v2", "v2beta1 v2beta2", "HorizontalPodAutoscaler"],
  batch: ["v1", "v1beta1", "CronJob"],
  "coordination.k8s.io": ["v1", "v1beta1", "Lease"],
  "discovery.k8s.io": ["v1", "v1beta1", "EndpointSlice"],
  "networking.k8s.io": ["v1", "v1beta1", "Ingress IngressClass"],
  "node.k8s.io": ["v1", "v1beta1", "RuntimeClass"],
  policy: ["v1", "v1beta1", "PodDisruptionBudget"],
  "rbac.authorization.k8s.io": ["v1", "v1beta1", "ClusterRole ClusterRoleBinding Role RoleBinding"],
  "scheduling.k8s.io": ["v1", "v1beta1", "PriorityClass"],
  "storage.k8s.io": ["v1", "v1beta1", "StorageClass"],
};

export const removedVersions: readonly RemovedVersion[] = Object.entries(groups).flatMap(
  ([group, [successor, removed, kinds]]) =>
    removed
      .split(" ")
      .flatMap((version) =>
        kinds
          .split(" ")
          .map((kind) => ({ apiVersion: `${group}/${version}`, kind, successor: `${group}/${successor}` })),
      ),
);

/** Returns the `apiVersion` that replaces a removed one; undefined for any other. */
export function findSuccessor(apiVersion: string, kind: string): string | undefined {
  return removedVersions.find((each) => each.apiVersion === apiVersion && each.kind === kind)?.successor;
}

/** Returns the error message for a manifest in a removed version, beginning as kubectl's does; undefined for any other. */
export function describeRemoval(apiVersion: string, kind: string): string | undefined {
  const successor = findSuccessor(apiVersion, kind);
  return (
    successor &&
    `no matches for kind "${kind}" in version "${apiVersion}", which Kubernetes has removed: write it for ${successor}`
  );
}
