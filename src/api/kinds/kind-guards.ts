/** Type guards for stored and admitted objects. These are already parsed, so checking the kind is enough. */

import type { ApiObject } from "../meta/object-meta.ts";
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
} from "./admissionregistration/mutating-admission-policy.ts";
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from "./admissionregistration/validating-admission-policy.ts";
import type {
  MutatingWebhookConfiguration,
  ValidatingWebhookConfiguration,
} from "./admissionregistration/webhook-configuration.ts";
import type { CustomResourceDefinition } from "./apiextensions/custom-resource-definition.ts";
import type { ApiService } from "./apiregistration/api-service.ts";
import type { CertificateSigningRequest } from "./certificates/certificate-signing-request.ts";
import type { ConfigMap } from "./config-map.ts";
import type { Endpoints } from "./endpoints.ts";
import type { LimitRange } from "./limit-range.ts";
import type { Namespace } from "./namespace.ts";
import type { Ingress } from "./networking/ingress.ts";
import type { IngressClass } from "./networking/ingress-class.ts";
import type { RuntimeClass } from "./node/runtime-class.ts";
import type { Node } from "./node.ts";
import type { PersistentVolume } from "./persistent-volume.ts";
import type { PersistentVolumeClaim } from "./persistent-volume-claim.ts";
import type { Pod } from "./pod.ts";
import type { PodDisruptionBudget } from "./policy/pod-disruption-budget.ts";
import type { ClusterRole } from "./rbac/cluster-role.ts";
import type { ClusterRoleBinding } from "./rbac/cluster-role-binding.ts";
import type { Role } from "./rbac/role.ts";
import type { RoleBinding } from "./rbac/role-binding.ts";
import type { ResourceQuota } from "./resource-quota.ts";
import type { PriorityClass } from "./scheduling/priority-class.ts";
import type { Secret } from "./secret.ts";
import type { Service } from "./service.ts";
import type { ServiceAccount } from "./service-account.ts";
import type { StorageClass } from "./storage/storage-class.ts";

function createKindGuard<T extends ApiObject>(apiVersion: T["apiVersion"], kind: T["kind"]) {
  return (object: ApiObject): object is T => object.kind === kind && object.apiVersion === apiVersion;
}

export const isConfigMap = createKindGuard<ConfigMap>("v1", "ConfigMap");
export const isPod = createKindGuard<Pod>("v1", "Pod");
export const isNamespace = createKindGuard<Namespace>("v1", "Namespace");
export const isNode = createKindGuard<Node>("v1", "Node");
export const isSecret = createKindGuard<Secret>("v1", "Secret");
export const isClaim = createKindGuard<PersistentVolumeClaim>("v1", "PersistentVolumeClaim");
export const isVolume = createKindGuard<PersistentVolume>("v1", "PersistentVolume");
export const isEndpoints = createKindGuard<Endpoints>("v1", "Endpoints");
export const isService = createKindGuard<Service>("v1", "Service");
export const isServiceAccount = createKindGuard<ServiceAccount>("v1", "ServiceAccount");
export const isLimitRange = createKindGuard<LimitRange>("v1", "LimitRange");
export const isQuota = createKindGuard<ResourceQuota>("v1", "ResourceQuota");
export const isStorageClass = createKindGuard<StorageClass>("storage.k8s.io/v1", "StorageClass");
export const isPriorityClass = createKindGuard<PriorityClass>("scheduling.k8s.io/v1", "PriorityClass");
export const isIngress = createKindGuard<Ingress>("networking.k8s.io/v1", "Ingress");
export const isIngressClass = createKindGuard<IngressClass>("networking.k8s.io/v1", "IngressClass");
export const isRuntimeClass = createKindGuard<RuntimeClass>("node.k8s.io/v1", "RuntimeClass");
export const isDisruptionBudget = createKindGuard<PodDisruptionBudget>("policy/v1", "PodDisruptionBudget");
export const isSigningRequest = createKindGuard<CertificateSigningRequest>(
  "certificates.k8s.io/v1",
  "CertificateSigningRequest",
);
export const isDefinition = createKindGuard<CustomResourceDefinition>(
  "apiextensions.k8s.io/v1",
  "CustomResourceDefinition",
);
export const isMutatingConfiguration = createKindGuard<MutatingWebhookConfiguration>(
  "admissionregistration.k8s.io/v1",
  "MutatingWebhookConfiguration",
);
export const isValidatingConfiguration = createKindGuard<ValidatingWebhookConfiguration>(
  "admissionregistration.k8s.io/v1",
  "ValidatingWebhookConfiguration",
);
export const isApiService = createKindGuard<ApiService>("apiregistration.k8s.io/v1", "APIService");
export const isMutatingPolicy = createKindGuard<MutatingAdmissionPolicy>(
  "admissionregistration.k8s.io/v1",
  "MutatingAdmissionPolicy",
);
export const isMutatingPolicyBinding = createKindGuard<MutatingAdmissionPolicyBinding>(
  "admissionregistration.k8s.io/v1",
  "MutatingAdmissionPolicyBinding",
);
export const isValidatingPolicy = createKindGuard<ValidatingAdmissionPolicy>(
  "admissionregistration.k8s.io/v1",
  "ValidatingAdmissionPolicy",
);
export const isValidatingPolicyBinding = createKindGuard<ValidatingAdmissionPolicyBinding>(
  "admissionregistration.k8s.io/v1",
  "ValidatingAdmissionPolicyBinding",
);
export const isRole = createKindGuard<Role>("rbac.authorization.k8s.io/v1", "Role");
export const isClusterRole = createKindGuard<ClusterRole>("rbac.authorization.k8s.io/v1", "ClusterRole");
export const isRoleBinding = createKindGuard<RoleBinding>("rbac.authorization.k8s.io/v1", "RoleBinding");
export const isClusterRoleBinding = createKindGuard<ClusterRoleBinding>(
  "rbac.authorization.k8s.io/v1",
  "ClusterRoleBinding",
);
