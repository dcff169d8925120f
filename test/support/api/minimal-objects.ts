/** The least that a client must send to create an object of each kind, for properties that hold for every kind. */
import { loadedImageName } from "#api/rules/images/pod-images.ts";

const metadata = { name: "web", namespace: "default" };
const fleet = { name: "web" };
const labels = { app: "web" };
const container = { name: "a", image: "hello:1" };
const template = { metadata: { labels }, spec: { containers: [container] } };
const jobTemplate = { spec: { containers: [container], restartPolicy: "Never" } };
const scaleTargetRef = { kind: "Deployment", name: "web", apiVersion: "apps/v1" };
const selector = { matchLabels: labels };
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const roleRef = { kind: "ClusterRole", name: "view" };
const webhook = {
  name: "a.b.example.com",
  clientConfig: { url: "https://a.example.com/" },
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
};
const podRule = { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] };
const admissionPolicy = {
  metadata: fleet,
  spec: { matchConstraints: { resourceRules: [podRule] }, validations: [{ expression: "true" }] },
};
const mutation = { patchType: "JSONPatch", jsonPatch: { expression: "[]" } };
const mutatingPolicy = {
  metadata: fleet,
  spec: { matchConstraints: { resourceRules: [podRule] }, mutations: [mutation] },
};
const mutatingBinding = { metadata: fleet, spec: { policyName: "web" } };
const policyBinding = { metadata: fleet, spec: { policyName: "web", validationActions: ["Deny"] } };
const user = { kind: "User", name: "anna" };
const resourceAttributes = { verb: "get", resource: "pods", namespace: "default" };
const apiService = {
  metadata: { name: "v1.example.com" },
  spec: { group: "example.com", version: "v1", groupPriorityMinimum: 1000, versionPriority: 100 },
};

const imageBuild = { image: "docker.io/library/shop:1", digest: `sha256:${"a".repeat(64)}`, size: 300 };

/** By `apiVersion/kind`. */
export const minimalObjects: Readonly<Record<string, object>> = {
  "bramble.io/v1/AlertReceiver": { metadata: fleet, spec: { type: "ntfy", url: "https://ntfy.example/home" } },
  "bramble.io/v1/BackupSchedule": { metadata: fleet, spec: { repository: "sftp:pi@nas:/backups", secretName: "nas" } },
  "bramble.io/v1/Device": { metadata: fleet, spec: { path: "/dev/ttyUSB0" } },
  "bramble.io/v1/ImagePin": { metadata, spec: { ...imageBuild, origin: "pulled" } },
  "bramble.io/v1/ManifestSource": { metadata, spec: { folder: "/srv/fleet", serviceAccountName: "deployer" } },
  "bramble.io/v1/BoardJob": { metadata, spec: { template: jobTemplate } },
  "bramble.io/v1/BoardSettings": { metadata: { name: "shops" }, spec: { timeZone: "Europe/Berlin" } },
  "bramble.io/v1/MqttBridge": { metadata, spec: { url: "mqtt://192.168.1.5", send: [{ topic: "sensors/#" }] } },
  "bramble.io/v1/LoadedImage": {
    metadata: { name: loadedImageName(imageBuild.image) },
    spec: { ...imageBuild, receivedBy: "b1" },
  },
  "bramble.io/v1/Reboot": { metadata: fleet, spec: { nodeNames: ["b1"] } },
  "bramble.io/v1/ReleaseTrust": {
    metadata: { name: "fleet" },
    spec: { changes: [{ list: JSON.stringify({ serial: 1, keys: ["RW".padEnd(56, "A")] }) }] },
  },
  "bramble.io/v1/RolloutPolicy": { metadata: fleet, spec: { stages: [{ name: "all" }] } },
  "bramble.io/v1/ImageUpdate": { metadata },
  "bramble.io/v1/Project": { metadata },
  "bramble.io/v1/RolloutState": { metadata, status: { version: "5d8f", phase: "Complete" } },
  "bramble.io/v1/Standby": { metadata, spec: { podUid: "5d8f", epoch: 1, holder: "shed" } },
  "bramble.io/v1/TelemetryExport": { metadata: fleet, spec: { url: "mqtt://192.168.1.5" } },
  "bramble.io/v1/Upgrade": { metadata: { name: "fleet" }, spec: { version: "1.0.0", list: "{}", signature: "s" } },
  "networking.k8s.io/v1/IPAddress": {
    metadata: { name: "10.43.0.7" },
    spec: { parentRef: { resource: "services", name: "web" } },
  },
  "networking.k8s.io/v1/ServiceCIDR": { metadata: fleet, spec: { cidrs: ["10.44.0.0/24"] } },
  "storage.k8s.io/v1/CSIDriver": { metadata: fleet },
  "storage.k8s.io/v1/CSINode": { metadata: fleet },
  "storage.k8s.io/v1/CSIStorageCapacity": { metadata, storageClassName: "local" },
  "storage.k8s.io/v1/VolumeAttachment": {
    metadata: fleet,
    spec: { attacher: "example.com", nodeName: "b1", source: { persistentVolumeName: "web" } },
  },
  "storage.k8s.io/v1/VolumeAttributesClass": {
    metadata: fleet,
    driverName: "example.com",
    parameters: { speed: "high" },
  },
  "v1/Binding": { metadata, target: { name: "b1" } },
  "v1/ComponentStatus": { metadata: fleet },
  "v1/ConfigMap": { metadata },
  "v1/Endpoints": { metadata, subsets: [{ addresses: [{ ip: "10.42.1.7" }], ports: [{ port: 80 }] }] },
  "v1/Event": { metadata, involvedObject: { kind: "Pod", name: "a", namespace: "default" } },
  "v1/LimitRange": { metadata, spec: { limits: [{ type: "Container", max: { cpu: "1" } }] } },
  "v1/Namespace": { metadata: fleet },
  "v1/Node": { metadata: fleet },
  "v1/PersistentVolume": {
    metadata: fleet,
    spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, hostPath: { path: "/v" } },
  },
  "v1/PersistentVolumeClaim": {
    metadata,
    spec: claim,
  },
  "v1/Pod": { metadata, spec: { containers: [container] } },
  "v1/PodTemplate": { metadata, template },
  "v1/ReplicationController": { metadata, spec: { template } },
  "v1/ResourceQuota": { metadata, spec: { hard: { pods: "2" } } },
  "v1/Secret": { metadata },
  "v1/Service": { metadata, spec: { ports: [{ port: 80 }] } },
  "v1/ServiceAccount": { metadata },
  "apps/v1/ControllerRevision": { metadata, data: { spec: {} }, revision: 1 },
  "apps/v1/DaemonSet": { metadata, spec: { selector, template } },
  "apps/v1/Deployment": { metadata, spec: { selector, template } },
  "apps/v1/ReplicaSet": { metadata, spec: { selector, template } },
  "apps/v1/StatefulSet": {
    metadata,
    spec: { selector, template, volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }] },
  },
  "batch/v1/CronJob": { metadata, spec: { schedule: "*/5 * * * *", jobTemplate: { spec: { template: jobTemplate } } } },
  "batch/v1/Job": { metadata: { ...metadata, uid: "u" }, spec: { template: jobTemplate } },
  "policy/v1/PodDisruptionBudget": { metadata, spec: { minAvailable: 1, selector } },
  "rbac.authorization.k8s.io/v1/Role": {
    metadata,
    rules: [{ verbs: ["get"], apiGroups: [""], resources: ["pods"] }],
  },
  "rbac.authorization.k8s.io/v1/ClusterRole": {
    metadata: fleet,
    rules: [{ verbs: ["get"], nonResourceURLs: ["/healthz"] }],
  },
  "rbac.authorization.k8s.io/v1/RoleBinding": { metadata, roleRef, subjects: [user] },
  "rbac.authorization.k8s.io/v1/ClusterRoleBinding": { metadata: fleet, roleRef, subjects: [user] },
  "admissionregistration.k8s.io/v1/MutatingWebhookConfiguration": { metadata: fleet, webhooks: [webhook] },
  ...Object.fromEntries(
    ["v1", "v1beta1", "v1alpha1"].flatMap((version) => [
      [`admissionregistration.k8s.io/${version}/MutatingAdmissionPolicy`, mutatingPolicy],
      [`admissionregistration.k8s.io/${version}/MutatingAdmissionPolicyBinding`, mutatingBinding],
    ]),
  ),
  "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy": admissionPolicy,
  "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicyBinding": policyBinding,
  "admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration": { metadata: fleet, webhooks: [webhook] },
  "authentication.k8s.io/v1/SelfSubjectReview": {},
  "authentication.k8s.io/v1/TokenReview": { spec: { token: "t" } },
  "authorization.k8s.io/v1/LocalSubjectAccessReview": {
    metadata: { namespace: "default" },
    spec: { user: "anna", resourceAttributes },
  },
  "authorization.k8s.io/v1/SelfSubjectAccessReview": { spec: { resourceAttributes } },
  "authorization.k8s.io/v1/SelfSubjectRulesReview": { spec: { namespace: "default" } },
  "authorization.k8s.io/v1/SubjectAccessReview": { spec: { user: "anna", resourceAttributes } },
  "coordination.k8s.io/v1/Lease": { metadata, spec: { holderIdentity: "a", leaseDurationSeconds: 15 } },
  "metrics.k8s.io/v1beta1/NodeMetrics": { metadata: fleet, window: "1s", usage: { cpu: "1m", memory: "1Ki" } },
  "metrics.k8s.io/v1beta1/PodMetrics": {
    metadata,
    window: "1s",
    containers: [{ name: "c", usage: { cpu: "1m", memory: "1Ki" } }],
  },
  "flowcontrol.apiserver.k8s.io/v1/FlowSchema": {
    metadata: fleet,
    spec: { priorityLevelConfiguration: { name: "exempt" } },
  },
  "flowcontrol.apiserver.k8s.io/v1/PriorityLevelConfiguration": { metadata: fleet, spec: { type: "Exempt" } },
  "scheduling.k8s.io/v1/PriorityClass": { metadata: fleet, value: 10 },
  "node.k8s.io/v1/RuntimeClass": { metadata: fleet, handler: "runc" },
  "storage.k8s.io/v1/StorageClass": { metadata: fleet, provisioner: "bramble.io/local" },
  "apiextensions.k8s.io/v1/CustomResourceDefinition": {
    metadata: { name: "greetings.example.com" },
    spec: {
      group: "example.com",
      names: { plural: "greetings", kind: "Greeting" },
      scope: "Namespaced",
      versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
    },
  },
  "apiregistration.k8s.io/v1/APIService": apiService,
  "autoscaling/v1/HorizontalPodAutoscaler": { metadata, spec: { scaleTargetRef, maxReplicas: 3 } },
  "autoscaling/v2/HorizontalPodAutoscaler": { metadata, spec: { scaleTargetRef, maxReplicas: 3 } },
  "certificates.k8s.io/v1/CertificateSigningRequest": {
    metadata: fleet,
    spec: {
      request: Buffer.from("-----BEGIN CERTIFICATE REQUEST-----\n").toString("base64"),
      signerName: "example.com/boards",
      usages: ["client auth"],
    },
  },
  "networking.k8s.io/v1/Ingress": {
    metadata,
    spec: { defaultBackend: { service: { name: "web", port: { number: 80 } } } },
  },
  "networking.k8s.io/v1/IngressClass": { metadata: fleet, spec: { controller: "example.com/ingress" } },
  "networking.k8s.io/v1/NetworkPolicy": { metadata },
  "discovery.k8s.io/v1/EndpointSlice": { metadata, addressType: "IPv4" },
  "apps/v1alpha1/PetSet": { metadata, spec: { template } },
  "extensions/v1beta1/Deployment": { metadata, spec: { template } },
  "extensions/v1beta1/DaemonSet": { metadata, spec: { template } },
  "extensions/v1beta1/ReplicaSet": { metadata, spec: { template } },
  "extensions/v1beta1/Ingress": { metadata, spec: { backend: { serviceName: "web", servicePort: "http" } } },
  "extensions/v1beta1/NetworkPolicy": { metadata },
  "events.k8s.io/v1/Event": {
    metadata,
    eventTime: "2026-01-01T00:00:00.000001Z",
    regarding: { kind: "Pod", name: "a", namespace: "default" },
    reportingController: "c.example/d",
    reportingInstance: "d-1",
    action: "Pull",
    reason: "Pulled",
    type: "Normal",
  },
};
