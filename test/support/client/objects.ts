/** Makes objects for tests with the kinds' own schemas, which fill in the defaults. */
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Deployment, deploymentResource } from "#api/kinds/apps/deployment.ts";
import { type ReplicaSet, replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { type StatefulSet, statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { type CronJob, cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { withSelector } from "#api/kinds/batch/job-selector.ts";
import { type Namespace, namespaceResource } from "#api/kinds/namespace.ts";
import { type NetworkPolicy, networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { type StorageClass, storageClassResource } from "#api/kinds/storage/storage-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { apiVersionOfResource, type Resource } from "#api/resource.ts";

type Fields = Readonly<Record<string, unknown>>;

interface Overrides {
  readonly metadata?: Fields;
  readonly spec?: Fields;
  readonly status?: Fields;
}

/** An object of the namespace `default` with the fields of `overrides`, and with those of `usual` that they do not replace. */
function make<T extends ApiObject>(resource: Resource<T>, name: string, usual: Overrides, overrides: Overrides): T {
  const place = resource.namespaced ? { namespace: "default" } : {};
  return resource.schema.parse({
    apiVersion: apiVersionOfResource(resource),
    kind: resource.kind,
    metadata: { name, ...place, uid: `uid-${name}`, resourceVersion: "1", ...usual.metadata, ...overrides.metadata },
    spec: { ...usual.spec, ...overrides.spec },
    status: overrides.status ?? usual.status ?? {},
  });
}

const containers = [{ name: "main", image: "hello:1" }];
const readyBoard = {
  conditions: [{ type: "Ready", status: "True", reason: "AgentReady" }],
  allocatable: { cpu: "4", memory: "1Gi", pods: "110" },
};

export function makeNode(name: string, { status, ...overrides }: Overrides = {}): Node {
  const usual = { metadata: { labels: { "kubernetes.io/hostname": name } } };
  return make(nodeResource, name, usual, { ...overrides, status: { ...readyBoard, ...status } });
}

export function makePod(name: string, overrides: Overrides = {}): Pod {
  return make(podResource, name, { spec: { containers } }, overrides);
}

export const readyConditions = [
  { type: "ContainersReady", status: "True", lastTransitionTime: "2026-01-01T00:00:00Z" },
  { type: "Ready", status: "True", lastTransitionTime: "2026-01-01T00:00:00Z" },
] as const;

export function makeNamespace(name: string, labels: Readonly<Record<string, string>> = {}): Namespace {
  return namespaceResource.schema.parse({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, resourceVersion: "1", labels: { "kubernetes.io/metadata.name": name, ...labels } },
  });
}

export function makePolicy(name: string, spec: object, namespace = "default"): NetworkPolicy {
  return networkPolicyResource.schema.parse({
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, namespace, resourceVersion: "1" },
    spec,
  });
}

/** Selects the pods that are labelled `app: <name>`. */
export function makeService(name: string, overrides: Overrides = {}): Service {
  const spec = { selector: { app: name }, clusterIP: "10.43.0.7", ports: [{ port: 80 }] };
  return make(serviceResource, name, { spec }, overrides);
}

/** Pods that are labelled `app: <name>`. */
function workload(name: string) {
  const template = { metadata: { labels: { app: name } }, spec: { containers } };
  return { metadata: { generation: 1 }, spec: { selector: { matchLabels: { app: name } }, template } };
}

export function makeDaemonSet(name: string, overrides: Overrides = {}): DaemonSet {
  return make(daemonSetResource, name, workload(name), overrides);
}

export function makeDeployment(name: string, overrides: Overrides = {}): Deployment {
  return make(deploymentResource, name, workload(name), overrides);
}

export function makeReplicaSet(name: string, overrides: Overrides = {}): ReplicaSet {
  return make(replicaSetResource, name, workload(name), overrides);
}

export function makeStatefulSet(name: string, overrides: Overrides = {}): StatefulSet {
  const { metadata, spec } = workload(name);
  return make(statefulSetResource, name, { metadata, spec: { serviceName: name, ...spec } }, overrides);
}

const jobTemplate = { spec: { restartPolicy: "Never", containers } };

/** Runs one pod to its end. */
export function makeJob(name: string, overrides: Overrides = {}): Job {
  const usual = { metadata: { generation: 1 }, spec: { template: jobTemplate } };
  return withSelector(make(jobResource, name, usual, overrides));
}

/** Makes a Job every minute. */
export function makeCronJob(name: string, overrides: Overrides = {}): CronJob {
  const spec = { schedule: "* * * * *", jobTemplate: { spec: { template: jobTemplate } } };
  return make(cronJobResource, name, { metadata: { generation: 1 }, spec }, overrides);
}

export function makeClaim(name: string, overrides: Overrides = {}): PersistentVolumeClaim {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  return make(persistentVolumeClaimResource, name, { spec, status: { phase: "Pending" } }, overrides);
}

export function makeVolume(name: string, overrides: Overrides = {}): PersistentVolume {
  const spec = { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, local: { path: "/mnt/disk" } };
  return make(persistentVolumeResource, name, { spec, status: { phase: "Available" } }, overrides);
}

export function makeStorageClass(name: string, fields: Fields = {}): StorageClass {
  return storageClassResource.schema.parse({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: "bramble.io/local",
    volumeBindingMode: "WaitForFirstConsumer",
    ...fields,
  });
}
