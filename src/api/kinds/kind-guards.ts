/** Type guards for stored and admitted objects. Their kind's schema has parsed them, so that the kind alone tells the type. */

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

function guard<T extends ApiObject>(apiVersion: T["apiVersion"], kind: T["kind"]) {
  return (object: ApiObject): object is T => object.kind === kind && object.apiVersion === apiVersion;
}

export const isConfigMap = guard<ConfigMap>("v1", "ConfigMap");
export const isPod = guard<Pod>("v1", "Pod");
export const isNamespace = guard<Namespace>("v1", "Namespace");
export const isNode = guard<Node>("v1", "Node");
export const isSecret = guard<Secret>("v1", "Secret");
export const isClaim = guard<PersistentVolumeClaim>("v1", "PersistentVolumeClaim");
export const isVolume = guard<PersistentVolume>("v1", "PersistentVolume");
export const isEndpoints = guard<Endpoints>("v1", "Endpoints");
export const isService = guard<Service>("v1", "Service");
export const isServiceAccount = guard<ServiceAccount>("v1", "ServiceAccount");
export const isLimitRange = guard<LimitRange>("v1", "LimitRange");
export const isQuota = guard<ResourceQuota>("v1", "ResourceQuota");
export const isStorageClass = guard<StorageClass>("storage.k8s.io/v1", "StorageClass");
export const isPriorityClass = guard<PriorityClass>("scheduling.k8s.io/v1", "PriorityClass");
export const isIngress = guard<Ingress>("networking.k8s.io/v1", "Ingress");
export const isIngressClass = guard<IngressClass>("networking.k8s.io/v1", "IngressClass");
export const isRuntimeClass = guard<RuntimeClass>("node.k8s.io/v1", "RuntimeClass");
export const isDisruptionBudget = guard<PodDisruptionBudget>("policy/v1", "PodDisruptionBudget");
export const isSigningRequest = guard<CertificateSigningRequest>("certificates.k8s.io/v1", "CertificateSigningRequest");
export const isDefinition = guard<CustomResourceDefinition>("apiextensions.k8s.io/v1", "CustomResourceDefinition");
export const isMutatingConfiguration = guard<MutatingWebhookConfiguration>(
  "admissionregistration.k8s.io/v1",
  "MutatingWebhookConfiguration",
);
export const isValidatingConfiguration = guard<ValidatingWebhookConfiguration>(
  "admissionregistration.k8s.io/v1",
  "ValidatingWebhookConfiguration",
);
export const isApiService = guard<ApiService>("apiregistration.k8s.io/v1", "APIService");
export const isMutatingPolicy = guard<MutatingAdmissionPolicy>(
  "admissionregistration.k8s.io/v1",
  "MutatingAdmissionPolicy",
);
export const isMutatingPolicyBinding = guard<MutatingAdmissionPolicyBinding>(
  "admissionregistration.k8s.io/v1",
  "MutatingAdmissionPolicyBinding",
);
export const isValidatingPolicy = guard<ValidatingAdmissionPolicy>(
  "admissionregistration.k8s.io/v1",
  "ValidatingAdmissionPolicy",
);
export const isValidatingPolicyBinding = guard<ValidatingAdmissionPolicyBinding>(
  "admissionregistration.k8s.io/v1",
  "ValidatingAdmissionPolicyBinding",
);
export const isRole = guard<Role>("rbac.authorization.k8s.io/v1", "Role");
export const isClusterRole = guard<ClusterRole>("rbac.authorization.k8s.io/v1", "ClusterRole");
export const isRoleBinding = guard<RoleBinding>("rbac.authorization.k8s.io/v1", "RoleBinding");
export const isClusterRoleBinding = guard<ClusterRoleBinding>("rbac.authorization.k8s.io/v1", "ClusterRoleBinding");
