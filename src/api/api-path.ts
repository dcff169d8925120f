/** The URL paths of the built-in kinds by their names alone, for code that must not load the kinds' schemas. */
import { apiVersionOf } from "./meta/type-meta.ts";
import { collectionPath, objectPath } from "./resource-path.ts";
import type { Subresource } from "./subresources.ts";

export interface ApiPlace {
  /** The kind's plural, such as `deployments`. */
  readonly resource: string;
  /** Absent for cluster-scoped kinds, and for a list of all namespaces. */
  readonly namespace?: string | undefined;
  /** Absent for the list. */
  readonly name?: string | undefined;
}

/** Kubernetes' resources by API group. Every other resource is Bramble's own. */
const resourcesOfGroups: Readonly<Record<string, string>> = {
  "": `configmaps endpoints events limitranges namespaces nodes persistentvolumeclaims persistentvolumes pods podtemplates
    replicationcontrollers resourcequotas secrets serviceaccounts services`,
  "admissionregistration.k8s.io": `mutatingadmissionpolicies mutatingadmissionpolicybindings mutatingwebhookconfigurations
    validatingadmissionpolicies validatingadmissionpolicybindings validatingwebhookconfigurations`,
  "apiextensions.k8s.io": "customresourcedefinitions",
  "apiregistration.k8s.io": "apiservices",
  apps: "controllerrevisions daemonsets deployments replicasets statefulsets",
  "authentication.k8s.io": "selfsubjectreviews",
  "authorization.k8s.io": "selfsubjectaccessreviews",
  autoscaling: "horizontalpodautoscalers",
  batch: "cronjobs jobs",
  "certificates.k8s.io": "certificatesigningrequests",
  "coordination.k8s.io": "leases",
  "discovery.k8s.io": "endpointslices",
  "flowcontrol.apiserver.k8s.io": "flowschemas prioritylevelconfigurations",
  "networking.k8s.io": "ingressclasses ingresses ipaddresses networkpolicies servicecidrs",
  "node.k8s.io": "runtimeclasses",
  policy: "poddisruptionbudgets",
  "rbac.authorization.k8s.io": "clusterrolebindings clusterroles rolebindings roles",
  "scheduling.k8s.io": "priorityclasses",
  "storage.k8s.io": "csidrivers csinodes csistoragecapacities storageclasses volumeattachments volumeattributesclasses",
};

const groups = new Map(
  Object.entries(resourcesOfGroups).flatMap(([group, names]) => names.split(/\s+/).map((name) => [name, group])),
);

/** Returns the API group of a built-in resource; empty for the core group. */
export function groupOf(resource: string): string {
  return groups.get(resource) ?? "bramble.io";
}

/** Returns the API version of a built-in resource, such as `apps/v1`. */
export function apiVersionOfPlural(resource: string): string {
  const { group, version } = locate(resource);
  return apiVersionOf(group, version);
}

/** Returns the plural of a built-in kind: `ingresses` for `Ingress`. */
export function resourceOfKind(kind: string): string {
  const word = kind.toLowerCase();
  const irregular = [word, `${word}es`, word.replace(/y$/, "ies")].find((plural) => groups.has(plural));
  return irregular ?? `${word.replace(/policy$/, "policie").replace(/settings$/, "setting")}s`;
}

/** Returns the path of an object or its subresource, or of the list if the place has no name. */
export function apiPath(
  { resource, namespace, name }: ApiPlace,
  subresource?: Subresource | `proxy/${string}`,
): string {
  if (name === undefined) return collectionPath(locate(resource), namespace);
  const path = objectPath(locate(resource), { namespace, name });
  return subresource === undefined ? path : `${path}/${subresource}`;
}

/** Returns the path of an object of a built-in kind. */
export function pathOfObject(object: { readonly kind: string; readonly metadata: Omit<ApiPlace, "resource"> }): string {
  const { namespace, name = "" } = object.metadata;
  return apiPath({ resource: resourceOfKind(object.kind), namespace, name });
}

function locate(resource: string) {
  const group = groupOf(resource);
  return { group, version: group === "autoscaling" ? "v2" : "v1", plural: encodeURIComponent(resource) };
}
