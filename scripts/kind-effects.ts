/** Which part of Bramble acts on each of Kubernetes' kinds. `docs/kinds.md` is generated from this. */
import { type AnyResource, qualifiedPlural } from "#api/resource.ts";

const withoutDrivers = "clients only: boards run no CSI drivers";

/** By qualified plural, as in `deployments.apps`; all versions of a kind share its effect. */
const effects: Readonly<Record<string, string>> = {
  bindings: "the API server binds the pod that they name",
  componentstatuses: "people; measured on request",
  configmaps: "the boards: files and environment variables of pods",
  endpoints: "the leader writes them for each Service, and copies those written by people to EndpointSlices",
  events: "people; voters keep them in memory",
  limitranges: "the API server, when pods and claims are created",
  namespaces: "the API server; the leader empties deleted ones",
  nodes: "the scheduler; each board reports its own",
  persistentvolumeclaims: "the leader binds them to volumes; the boards mount them",
  persistentvolumes: "the leader binds them to claims; the boards mount them",
  pods: "the scheduler assigns them to boards, which run them",
  podtemplates: "clients only, as in Kubernetes",
  replicationcontrollers: "the leader creates their pods",
  resourcequotas: "the API server, when objects are created; the leader counts the usage",
  secrets: "the boards: files and environment variables of pods",
  serviceaccounts: "the API server: identities of pods",
  services: "the boards forward their traffic to pods",
  "controllerrevisions.apps": "the leader: earlier templates of DaemonSets and StatefulSets",
  "daemonsets.apps": "the leader creates their pods",
  "deployments.apps": "the leader rolls out ReplicaSets",
  "replicasets.apps": "the leader creates their pods",
  "statefulsets.apps": "the leader, which makes their pods and claims",
  "events.events.k8s.io": "people; voters keep them in memory",
  "selfsubjectreviews.authentication.k8s.io": "the API server answers them",
  "tokenreviews.authentication.k8s.io": "the API server answers them",
  "localsubjectaccessreviews.authorization.k8s.io": "the API server answers them",
  "selfsubjectaccessreviews.authorization.k8s.io": "the API server answers them",
  "selfsubjectrulesreviews.authorization.k8s.io": "the API server answers them",
  "subjectaccessreviews.authorization.k8s.io": "the API server answers them",
  "horizontalpodautoscalers.autoscaling": "the leader, which scales their workloads",
  "cronjobs.batch": "the leader creates their Jobs",
  "jobs.batch": "the leader creates their pods",
  "certificatesigningrequests.certificates.k8s.io": "the leader signs approved ones",
  "ingressclasses.networking.k8s.io": "the boards, which serve the class `bramble`, and other controllers",
  "ingresses.networking.k8s.io": "the boards route HTTP requests to Services",
  "networkpolicies.networking.k8s.io": "the boards filter the packets of their pods",
  "poddisruptionbudgets.policy": "the API server, when pods are evicted",
  "clusterrolebindings.rbac.authorization.k8s.io": "the API server: access control",
  "clusterroles.rbac.authorization.k8s.io": "the API server: access control",
  "rolebindings.rbac.authorization.k8s.io": "the API server: access control",
  "roles.rbac.authorization.k8s.io": "the API server: access control",
  "ipaddresses.networking.k8s.io": "clients only: the API server keeps the Services' addresses itself",
  "servicecidrs.networking.k8s.io": "clients only: the one named `kubernetes` shows the Services' range",
  "csidrivers.storage.k8s.io": withoutDrivers,
  "csinodes.storage.k8s.io": withoutDrivers,
  "csistoragecapacities.storage.k8s.io": withoutDrivers,
  "volumeattachments.storage.k8s.io": withoutDrivers,
  "volumeattributesclasses.storage.k8s.io": withoutDrivers,
  "storageclasses.storage.k8s.io": "the leader creates volumes on the boards' disks",
  "mutatingadmissionpolicies.admissionregistration.k8s.io":
    "the API server changes objects by their expressions, where a binding names them",
  "mutatingadmissionpolicybindings.admissionregistration.k8s.io": "the API server puts their policies into effect",
  "mutatingwebhookconfigurations.admissionregistration.k8s.io":
    "the API server asks their webhooks, which may change objects",
  "validatingadmissionpolicies.admissionregistration.k8s.io":
    "the API server refuses requests by their expressions, where a binding names them",
  "validatingadmissionpolicybindings.admissionregistration.k8s.io": "the API server puts their policies into effect",
  "validatingwebhookconfigurations.admissionregistration.k8s.io":
    "the API server asks their webhooks, which may refuse requests",
  "customresourcedefinitions.apiextensions.k8s.io": "the API server serves their kinds",
  "apiservices.apiregistration.k8s.io": "the API server passes requests on to extensions",
  "priorityclasses.scheduling.k8s.io": "the API server: priorities of new pods",
  "leases.coordination.k8s.io": "clients that elect their own leader",
  "nodes.metrics.k8s.io": "people; measured on request",
  "pods.metrics.k8s.io": "people; measured on request",
  "runtimeclasses.node.k8s.io": "the API server, when pods are created; the boards' engines",
  "endpointslices.discovery.k8s.io": "the leader writes them for each Service",
  "flowschemas.flowcontrol.apiserver.k8s.io": "clients only: all requests have the same priority",
  "prioritylevelconfigurations.flowcontrol.apiserver.k8s.io": "clients only: all requests have the same priority",
};

/** Undefined for kinds that a CustomResourceDefinition made: their own controllers act upon them. */
export function kindEffect(resource: AnyResource): string | undefined {
  const own = resource.usedBy ?? effects[qualifiedPlural(resource)];
  return own ?? (resource.conversion && kindEffect(resource.conversion.stored));
}
