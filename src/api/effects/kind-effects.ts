/** Which part of Bramble acts on each kind. `docs/kinds.md` is generated from this. */
import { type AnyResource, qualifiedPlural } from "../resource.ts";

export interface KindEffect {
  /** The component that acts on objects of the kind, or reads them. */
  readonly usedBy: string;
}

const withoutDrivers: KindEffect = { usedBy: "clients only: boards run no CSI drivers" };

/** By qualified plural, as in `deployments.apps`; all versions of a kind share its effect. */
const effects: Readonly<Record<string, KindEffect>> = {
  bindings: { usedBy: "the API server binds the pod that they name" },
  componentstatuses: { usedBy: "people; measured on request" },
  configmaps: { usedBy: "the boards: files and environment variables of pods" },
  endpoints: {
    usedBy: "the leader writes them for each Service, and copies those written by people to EndpointSlices",
  },
  events: { usedBy: "people; voters keep them in memory" },
  limitranges: { usedBy: "the API server, when pods and claims are created" },
  namespaces: { usedBy: "the API server; the leader empties deleted ones" },
  nodes: { usedBy: "the scheduler; each board reports its own" },
  persistentvolumeclaims: { usedBy: "the leader binds them to volumes; the boards mount them" },
  persistentvolumes: { usedBy: "the leader binds them to claims; the boards mount them" },
  pods: { usedBy: "the scheduler assigns them to boards, which run them" },
  podtemplates: { usedBy: "clients only, as in Kubernetes" },
  replicationcontrollers: { usedBy: "the leader creates their pods" },
  resourcequotas: { usedBy: "the API server, when objects are created; the leader counts the usage" },
  secrets: { usedBy: "the boards: files and environment variables of pods" },
  serviceaccounts: { usedBy: "the API server: identities of pods" },
  services: { usedBy: "the boards forward their traffic to pods" },
  "controllerrevisions.apps": { usedBy: "the leader: earlier templates of DaemonSets and StatefulSets" },
  "daemonsets.apps": { usedBy: "the leader creates their pods" },
  "deployments.apps": { usedBy: "the leader rolls out ReplicaSets" },
  "replicasets.apps": { usedBy: "the leader creates their pods" },
  "statefulsets.apps": { usedBy: "the leader, which makes their pods and claims" },
  "events.events.k8s.io": { usedBy: "people; voters keep them in memory" },
  "selfsubjectreviews.authentication.k8s.io": { usedBy: "the API server answers them" },
  "tokenreviews.authentication.k8s.io": { usedBy: "the API server answers them" },
  "localsubjectaccessreviews.authorization.k8s.io": { usedBy: "the API server answers them" },
  "selfsubjectaccessreviews.authorization.k8s.io": { usedBy: "the API server answers them" },
  "selfsubjectrulesreviews.authorization.k8s.io": { usedBy: "the API server answers them" },
  "subjectaccessreviews.authorization.k8s.io": { usedBy: "the API server answers them" },
  "horizontalpodautoscalers.autoscaling": { usedBy: "the leader, which scales their workloads" },
  "cronjobs.batch": { usedBy: "the leader creates their Jobs" },
  "jobs.batch": { usedBy: "the leader creates their pods" },
  "certificatesigningrequests.certificates.k8s.io": { usedBy: "the leader signs approved ones" },
  "ingressclasses.networking.k8s.io": { usedBy: "the boards, which serve the class `bramble`, and other controllers" },
  "ingresses.networking.k8s.io": { usedBy: "the boards route HTTP requests to Services" },
  "networkpolicies.networking.k8s.io": { usedBy: "the boards filter the packets of their pods" },
  "poddisruptionbudgets.policy": { usedBy: "the API server, when pods are evicted" },
  "clusterrolebindings.rbac.authorization.k8s.io": { usedBy: "the API server: access control" },
  "clusterroles.rbac.authorization.k8s.io": { usedBy: "the API server: access control" },
  "rolebindings.rbac.authorization.k8s.io": { usedBy: "the API server: access control" },
  "roles.rbac.authorization.k8s.io": { usedBy: "the API server: access control" },
  "ipaddresses.networking.k8s.io": { usedBy: "clients only: the API server keeps the Services' addresses itself" },
  "servicecidrs.networking.k8s.io": { usedBy: "clients only: the one named `kubernetes` shows the Services' range" },
  "csidrivers.storage.k8s.io": withoutDrivers,
  "csinodes.storage.k8s.io": withoutDrivers,
  "csistoragecapacities.storage.k8s.io": withoutDrivers,
  "volumeattachments.storage.k8s.io": withoutDrivers,
  "volumeattributesclasses.storage.k8s.io": withoutDrivers,
  "storageclasses.storage.k8s.io": { usedBy: "the leader creates volumes on the boards' disks" },
  "mutatingadmissionpolicies.admissionregistration.k8s.io": {
    usedBy: "the API server changes objects by their expressions, where a binding names them",
  },
  "mutatingadmissionpolicybindings.admissionregistration.k8s.io": {
    usedBy: "the API server puts their policies into effect",
  },
  "mutatingwebhookconfigurations.admissionregistration.k8s.io": {
    usedBy: "the API server asks their webhooks, which may change objects",
  },
  "validatingadmissionpolicies.admissionregistration.k8s.io": {
    usedBy: "the API server refuses requests by their expressions, where a binding names them",
  },
  "validatingadmissionpolicybindings.admissionregistration.k8s.io": {
    usedBy: "the API server puts their policies into effect",
  },
  "validatingwebhookconfigurations.admissionregistration.k8s.io": {
    usedBy: "the API server asks their webhooks, which may refuse requests",
  },
  "customresourcedefinitions.apiextensions.k8s.io": { usedBy: "the API server serves their kinds" },
  "apiservices.apiregistration.k8s.io": { usedBy: "the API server passes requests on to extensions" },
  "priorityclasses.scheduling.k8s.io": { usedBy: "the API server: priorities of new pods" },
  "leases.coordination.k8s.io": { usedBy: "clients that elect their own leader" },
  "nodes.metrics.k8s.io": { usedBy: "people; measured on request" },
  "pods.metrics.k8s.io": { usedBy: "people; measured on request" },
  "runtimeclasses.node.k8s.io": { usedBy: "the API server, when pods are created; the boards' engines" },
  "endpointslices.discovery.k8s.io": { usedBy: "the leader writes them for each Service" },
  "alertreceivers.bramble.io": { usedBy: "the leader sends alerts and heartbeats to them" },
  "backupschedules.bramble.io": { usedBy: "the leader has the boards save the state and the claims" },
  "devices.bramble.io": { usedBy: "boards offer them as resources, and pass them to the containers that ask" },
  "imagepins.bramble.io": { usedBy: "the voters write them; boards run the builds that they name" },
  "manifestsources.bramble.io": { usedBy: "the leader applies the manifests of their repositories and folders" },
  "loadedimages.bramble.io": { usedBy: "the leader chooses boards that keep them; pods run them without a registry" },
  "reboots.bramble.io": { usedBy: "the leader lets their boards reboot, one at a time" },
  "releasetrusts.bramble.io": { usedBy: "boards take their first keys from it, and later ones if they are signed" },
  "rolloutpolicies.bramble.io": { usedBy: "the leader rolls out the workloads that name them in stages and hours" },
  "rolloutstates.bramble.io": { usedBy: "the leader writes them; the controllers of workloads keep within them" },
  "telemetryexports.bramble.io": { usedBy: "the leader publishes the public topics on their brokers" },
  "upgrades.bramble.io": { usedBy: "the leader orders the boards' turns; each board checks, installs and confirms" },
  "flowschemas.flowcontrol.apiserver.k8s.io": { usedBy: "clients only: all requests have the same priority" },
  "prioritylevelconfigurations.flowcontrol.apiserver.k8s.io": {
    usedBy: "clients only: all requests have the same priority",
  },
};

/** Undefined for kinds that a CustomResourceDefinition made: their own controllers act upon them. */
export function kindEffect(resource: Pick<AnyResource, "group" | "plural" | "conversion">): KindEffect | undefined {
  return effects[qualifiedPlural(resource)] ?? (resource.conversion && kindEffect(resource.conversion.stored));
}
