/** Removed API versions that older books, articles and manifests still use. They are hidden from current clients. */
import { defineOlderVersion, type OlderVersion } from "../define-older-version.ts";
import type { AnyResource } from "../resource.ts";
import {
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
} from "./admissionregistration/mutating-admission-policy.ts";
import {
  validatingAdmissionPolicyBindingResource,
  validatingAdmissionPolicyResource,
} from "./admissionregistration/validating-admission-policy.ts";
import {
  olderMutatingWebhookConfigurationResource,
  olderValidatingWebhookConfigurationResource,
} from "./admissionregistration/webhook-configuration.ts";
import { olderDefinitionResource } from "./apiextensions/older-definition.ts";
import { apiServiceResource } from "./apiregistration/api-service.ts";
import { daemonSetResource } from "./apps/daemon-set.ts";
import { deploymentResource } from "./apps/deployment.ts";
import { replicaSetResource } from "./apps/replica-set.ts";
import { statefulSetResource } from "./apps/stateful-set.ts";
import { olderAutoscalerResource } from "./autoscaling/autoscaler-v2beta1.ts";
import { leaseResource } from "./coordination/lease.ts";
import { ingressClassResource } from "./networking/ingress-class.ts";
import { extensionsIngressResource, olderIngressResource } from "./networking/ingress-versions.ts";
import { networkPolicyResource } from "./networking/network-policy.ts";
import { runtimeClassResource } from "./node/runtime-class.ts";
import { clusterRoleResource } from "./rbac/cluster-role.ts";
import { clusterRoleBindingResource } from "./rbac/cluster-role-binding.ts";
import { roleResource } from "./rbac/role.ts";
import { roleBindingResource } from "./rbac/role-binding.ts";
import { priorityClassResource } from "./scheduling/priority-class.ts";
import { storageClassResource } from "./storage/storage-class.ts";

const extensions: OlderVersion = {
  group: "extensions",
  version: "v1beta1",
  prefix: "io.k8s.api.extensions.v1beta1",
  deprecated: { since: 8, removed: 16 },
};
const firstApps: OlderVersion = {
  group: "apps",
  version: "v1beta1",
  prefix: "io.k8s.api.apps.v1beta1",
  deprecated: { since: 8, removed: 16 },
};
const secondApps: OlderVersion = {
  group: "apps",
  version: "v1beta2",
  prefix: "io.k8s.api.apps.v1beta2",
  deprecated: { since: 9, removed: 16 },
};
/** PetSets, the original name of StatefulSets. */
const petSets: OlderVersion = {
  group: "apps",
  version: "v1alpha1",
  prefix: "io.k8s.api.apps.v1alpha1",
  kind: "PetSet",
  plural: "petsets",
  deprecated: { since: 5, removed: 5 },
};
const networking: OlderVersion = {
  group: "networking.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.networking.v1beta1",
  deprecated: { since: 19, removed: 22 },
};
const rbac: OlderVersion = {
  group: "rbac.authorization.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.rbac.v1beta1",
  deprecated: { since: 17, removed: 22 },
};
const storage: OlderVersion = {
  group: "storage.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.storage.v1beta1",
  deprecated: { since: 19, removed: 22 },
};
const scheduling: OlderVersion = {
  group: "scheduling.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.scheduling.v1beta1",
  deprecated: { since: 14, removed: 22 },
};
const coordination: OlderVersion = {
  group: "coordination.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.coordination.v1beta1",
  deprecated: { since: 19, removed: 22 },
};
const node: OlderVersion = {
  group: "node.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.node.v1beta1",
  deprecated: { since: 22, removed: 25 },
};
const apiregistration: OlderVersion = {
  group: "apiregistration.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.kube-aggregator.pkg.apis.apiregistration.v1beta1",
  deprecated: { since: 19, removed: 22 },
};
const admission: OlderVersion = {
  group: "admissionregistration.k8s.io",
  version: "v1beta1",
  prefix: "io.k8s.api.admissionregistration.v1beta1",
  deprecated: { since: 31, removed: 34 },
};
const firstAdmission: OlderVersion = {
  ...admission,
  version: "v1alpha1",
  prefix: "io.k8s.api.admissionregistration.v1alpha1",
  deprecated: { since: 34, removed: 37 },
};
const selectsTemplate = true;

export const olderVersions: readonly AnyResource[] = [
  defineOlderVersion(deploymentResource, secondApps),
  defineOlderVersion(daemonSetResource, secondApps),
  defineOlderVersion(replicaSetResource, secondApps),
  defineOlderVersion(statefulSetResource, secondApps),
  defineOlderVersion(deploymentResource, { ...firstApps, selectsTemplate }),
  defineOlderVersion(statefulSetResource, { ...firstApps, selectsTemplate }),
  defineOlderVersion(statefulSetResource, { ...petSets, selectsTemplate }),
  olderAutoscalerResource,
  olderIngressResource,
  defineOlderVersion(ingressClassResource, networking),
  defineOlderVersion(deploymentResource, { ...extensions, selectsTemplate }),
  defineOlderVersion(daemonSetResource, { ...extensions, selectsTemplate }),
  defineOlderVersion(replicaSetResource, { ...extensions, selectsTemplate }),
  extensionsIngressResource,
  defineOlderVersion(networkPolicyResource, { ...extensions, deprecated: { since: 9, removed: 16 } }),
  defineOlderVersion(clusterRoleBindingResource, rbac),
  defineOlderVersion(clusterRoleResource, rbac),
  defineOlderVersion(roleBindingResource, rbac),
  defineOlderVersion(roleResource, rbac),
  defineOlderVersion(storageClassResource, storage),
  olderMutatingWebhookConfigurationResource,
  olderValidatingWebhookConfigurationResource,
  defineOlderVersion(validatingAdmissionPolicyResource, admission),
  defineOlderVersion(validatingAdmissionPolicyBindingResource, admission),
  defineOlderVersion(mutatingAdmissionPolicyResource, { ...admission, deprecated: { since: 36, removed: 39 } }),
  defineOlderVersion(mutatingAdmissionPolicyBindingResource, { ...admission, deprecated: { since: 36, removed: 39 } }),
  defineOlderVersion(mutatingAdmissionPolicyResource, firstAdmission),
  defineOlderVersion(mutatingAdmissionPolicyBindingResource, firstAdmission),
  olderDefinitionResource,
  defineOlderVersion(apiServiceResource, apiregistration),
  defineOlderVersion(priorityClassResource, scheduling),
  defineOlderVersion(leaseResource, coordination),
  defineOlderVersion(runtimeClassResource, node),
];
