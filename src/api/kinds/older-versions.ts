/**
 * Versions that are hidden from tools that list all kinds: those in which well-known books print their manifests, and those
 * that Kubernetes serves only on request.
 */
import { defineOlderVersion, type OlderVersion } from "../define-older-version.ts";
import type { AnyResource } from "../resource.ts";
import {
  mutatingAdmissionPolicyBindingResource,
  mutatingAdmissionPolicyResource,
} from "./admissionregistration/mutating-admission-policy.ts";
import { daemonSetResource } from "./apps/daemon-set.ts";
import { deploymentResource } from "./apps/deployment.ts";
import { replicaSetResource } from "./apps/replica-set.ts";
import { statefulSetResource } from "./apps/stateful-set.ts";
import { extensionsIngressResource } from "./networking/ingress-versions.ts";
import { networkPolicyResource } from "./networking/network-policy.ts";

const extensions: OlderVersion = {
  group: "extensions",
  version: "v1beta1",
  deprecated: { since: 8, removed: 16 },
};
/** PetSets, the original name of StatefulSets. */
const petSets: OlderVersion = {
  group: "apps",
  version: "v1alpha1",
  kind: "PetSet",
  plural: "petsets",
  deprecated: { since: 5, removed: 5 },
};
const betaAdmission: OlderVersion = {
  group: "admissionregistration.k8s.io",
  version: "v1beta1",
  deprecated: { since: 36, removed: 39 },
};
const alphaAdmission: OlderVersion = { ...betaAdmission, version: "v1alpha1", deprecated: { since: 34, removed: 37 } };
const selectsTemplate = true;

export const olderVersions: readonly AnyResource[] = [
  defineOlderVersion(statefulSetResource, { ...petSets, selectsTemplate }),
  defineOlderVersion(deploymentResource, { ...extensions, selectsTemplate }),
  defineOlderVersion(daemonSetResource, { ...extensions, selectsTemplate }),
  defineOlderVersion(replicaSetResource, { ...extensions, selectsTemplate }),
  extensionsIngressResource,
  defineOlderVersion(networkPolicyResource, { ...extensions, deprecated: { since: 9, removed: 16 } }),
  defineOlderVersion(mutatingAdmissionPolicyResource, betaAdmission),
  defineOlderVersion(mutatingAdmissionPolicyBindingResource, betaAdmission),
  defineOlderVersion(mutatingAdmissionPolicyResource, alphaAdmission),
  defineOlderVersion(mutatingAdmissionPolicyBindingResource, alphaAdmission),
];
