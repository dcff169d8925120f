/** Kubernetes' kinds, in the order in which discovery lists them. */

import { KindTable } from "./kind-table.ts";
import {
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
} from "./kinds/admissionregistration/mutating-admission-policy.ts";
import {
  validatingAdmissionPolicyBindingResource,
  validatingAdmissionPolicyResource,
} from "./kinds/admissionregistration/validating-admission-policy.ts";
import {
  mutatingWebhookConfigurationResource,
  validatingWebhookConfigurationResource,
} from "./kinds/admissionregistration/webhook-configuration.ts";
import { customResourceDefinitionResource } from "./kinds/apiextensions/custom-resource-definition.ts";
import { apiServiceResource } from "./kinds/apiregistration/api-service.ts";
import { controllerRevisionResource } from "./kinds/apps/controller-revision.ts";
import { daemonSetResource } from "./kinds/apps/daemon-set.ts";
import { deploymentResource } from "./kinds/apps/deployment.ts";
import { replicaSetResource } from "./kinds/apps/replica-set.ts";
import { statefulSetResource } from "./kinds/apps/stateful-set.ts";
import { selfSubjectReviewResource } from "./kinds/authentication/self-subject-review.ts";
import { tokenReviewResource } from "./kinds/authentication/token-review.ts";
import { selfSubjectAccessReviewResource } from "./kinds/authorization/self-subject-access-review.ts";
import { selfSubjectRulesReviewResource } from "./kinds/authorization/self-subject-rules-review.ts";
import {
  localSubjectAccessReviewResource,
  subjectAccessReviewResource,
} from "./kinds/authorization/subject-access-review.ts";
import { autoscalerV1Resource } from "./kinds/autoscaling/autoscaler-v1.ts";
import { autoscalerResource } from "./kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { cronJobResource } from "./kinds/batch/cron-job.ts";
import { jobResource } from "./kinds/batch/job.ts";
import { bindingResource } from "./kinds/binding.ts";
import { certificateSigningRequestResource } from "./kinds/certificates/certificate-signing-request.ts";
import { componentStatusResource } from "./kinds/component-status.ts";
import { configMapResource } from "./kinds/config-map.ts";
import { leaseResource } from "./kinds/coordination/lease.ts";
import { endpointSliceResource } from "./kinds/discovery/endpoint-slice.ts";
import { endpointsResource } from "./kinds/endpoints.ts";
import { eventResource } from "./kinds/event.ts";
import { newerEventResource } from "./kinds/events/event-versions.ts";
import { flowSchemaResource } from "./kinds/flowcontrol/flow-schema.ts";
import { priorityLevelConfigurationResource } from "./kinds/flowcontrol/priority-level-configuration.ts";
import { limitRangeResource } from "./kinds/limit-range.ts";
import { nodeMetricsResource } from "./kinds/metrics/node-metrics.ts";
import { podMetricsResource } from "./kinds/metrics/pod-metrics.ts";
import { namespaceResource } from "./kinds/namespace.ts";
import { ingressResource } from "./kinds/networking/ingress.ts";
import { ingressClassResource } from "./kinds/networking/ingress-class.ts";
import { ipAddressResource } from "./kinds/networking/ip-address.ts";
import { networkPolicyResource } from "./kinds/networking/network-policy.ts";
import { serviceCidrResource } from "./kinds/networking/service-cidr.ts";
import { runtimeClassResource } from "./kinds/node/runtime-class.ts";
import { nodeResource } from "./kinds/node.ts";
import { olderVersions } from "./kinds/older-versions.ts";
import { persistentVolumeResource } from "./kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "./kinds/persistent-volume-claim.ts";
import { podResource } from "./kinds/pod.ts";
import { podTemplateResource } from "./kinds/pod-template-object.ts";
import { podDisruptionBudgetResource } from "./kinds/policy/pod-disruption-budget.ts";
import { clusterRoleResource } from "./kinds/rbac/cluster-role.ts";
import { clusterRoleBindingResource } from "./kinds/rbac/cluster-role-binding.ts";
import { roleResource } from "./kinds/rbac/role.ts";
import { roleBindingResource } from "./kinds/rbac/role-binding.ts";
import { replicationControllerResource } from "./kinds/replication-controller.ts";
import { resourceQuotaResource } from "./kinds/resource-quota.ts";
import { priorityClassResource } from "./kinds/scheduling/priority-class.ts";
import { secretResource } from "./kinds/secret.ts";
import { serviceResource } from "./kinds/service.ts";
import { serviceAccountResource } from "./kinds/service-account.ts";
import { csiDriverResource } from "./kinds/storage/csi-driver.ts";
import { csiNodeResource } from "./kinds/storage/csi-node.ts";
import { csiStorageCapacityResource } from "./kinds/storage/csi-storage-capacity.ts";
import { storageClassResource } from "./kinds/storage/storage-class.ts";
import { volumeAttachmentResource } from "./kinds/storage/volume-attachment.ts";
import { volumeAttributesClassResource } from "./kinds/storage/volume-attributes-class.ts";
import type { AnyResource } from "./resource.ts";

/** The kinds in their current versions. Short names are looked up in this order, so the core group comes first. */
const currentVersions: readonly AnyResource[] = [
  bindingResource,
  componentStatusResource,
  configMapResource,
  endpointsResource,
  eventResource,
  limitRangeResource,
  namespaceResource,
  nodeResource,
  persistentVolumeClaimResource,
  persistentVolumeResource,
  podResource,
  podTemplateResource,
  replicationControllerResource,
  resourceQuotaResource,
  secretResource,
  serviceAccountResource,
  serviceResource,
  controllerRevisionResource,
  daemonSetResource,
  deploymentResource,
  replicaSetResource,
  statefulSetResource,
  newerEventResource,
  selfSubjectReviewResource,
  tokenReviewResource,
  localSubjectAccessReviewResource,
  selfSubjectAccessReviewResource,
  selfSubjectRulesReviewResource,
  subjectAccessReviewResource,
  autoscalerResource,
  autoscalerV1Resource,
  cronJobResource,
  jobResource,
  certificateSigningRequestResource,
  ingressClassResource,
  ingressResource,
  ipAddressResource,
  networkPolicyResource,
  serviceCidrResource,
  podDisruptionBudgetResource,
  clusterRoleBindingResource,
  clusterRoleResource,
  roleBindingResource,
  roleResource,
  csiDriverResource,
  csiNodeResource,
  csiStorageCapacityResource,
  storageClassResource,
  volumeAttachmentResource,
  volumeAttributesClassResource,
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
  mutatingWebhookConfigurationResource,
  validatingAdmissionPolicyBindingResource,
  validatingAdmissionPolicyResource,
  validatingWebhookConfigurationResource,
  customResourceDefinitionResource,
  apiServiceResource,
  priorityClassResource,
  leaseResource,
  nodeMetricsResource,
  podMetricsResource,
  runtimeClassResource,
  endpointSliceResource,
  flowSchemaResource,
  priorityLevelConfigurationResource,
];

/** Returns Kubernetes' kinds and `added`. Added kinds come before the older versions, which discovery lists last. */
export function kubernetesKindsWith(added: readonly AnyResource[]): KindTable {
  return new KindTable([...currentVersions, ...added, ...olderVersions]);
}

export const kubernetesKinds: KindTable = kubernetesKindsWith([]);
