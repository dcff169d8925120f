/** Draws the writes of a user with `admin` in one namespace: any of Bramble's labels and annotations, on any kind. */
import * as fc from "fast-check";
import { declaredNames } from "#scripts/annotations-document.ts";
import type { Loose, LooseReply } from "#test/support/apiserver/test-api.ts";
import type { Tenant } from "./two-namespaces.ts";

export interface UserWrite {
  readonly kind: string;
  readonly name: string;
  /** Whether the names go into the pod template. For a kind without one, they go onto the object. */
  readonly isInTemplate: boolean;
  /** `null` removes a name. */
  readonly labels: Readonly<Record<string, string | null>>;
  readonly annotations: Readonly<Record<string, string | null>>;
}

export interface WriteChoices {
  /** The objects' names. A write creates its object if that is missing. */
  readonly names?: readonly string[];
  readonly kinds?: readonly string[];
  /** Further values of annotations that mean something in the test's fleet. */
  readonly values?: readonly string[];
}

/** The text that marks a drawn value as the user's, wherever it turns up. */
export const userMark = "forged";

const podLabels = { app: "notes" };
const containers = [{ name: "main", image: "notes:1" }];
const template = { metadata: { labels: podLabels }, spec: { containers } };
const workload = { spec: { selector: { matchLabels: podLabels }, template } };
const job = { spec: { template: { spec: { containers, restartPolicy: "Never" } } } };
const backend = { service: { name: "notes", port: { number: 80 } } };

/** The least that a new object of each kind needs. */
const newObjects: Readonly<Record<string, object>> = {
  BoardJob: job,
  ConfigMap: {},
  CronJob: { spec: { schedule: "0 3 * * *", jobTemplate: job } },
  DaemonSet: workload,
  Deployment: workload,
  Event: { involvedObject: { kind: "Pod", name: "notes" }, type: "Warning", reason: "Restored", message: userMark },
  HorizontalPodAutoscaler: {
    spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "notes" }, maxReplicas: 1 },
  },
  Ingress: { spec: { rules: [{ host: "notes.test", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] } },
  Job: job,
  Lease: {},
  ManifestSource: { spec: { git: { url: "https://127.0.0.1:1/notes.git" }, serviceAccountName: "user" } },
  MqttBridge: { spec: { url: "mqtt://127.0.0.1:1", send: [{ topic: "notes/#" }] } },
  NetworkPolicy: { spec: { podSelector: {} } },
  PersistentVolumeClaim: { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } } },
  Pod: { spec: { containers } },
  PodDisruptionBudget: { spec: { selector: { matchLabels: podLabels }, maxUnavailable: 1 } },
  PodTemplate: { template },
  Project: {},
  ReplicaSet: workload,
  ReplicationController: { spec: { selector: podLabels, template } },
  Role: {},
  RoleBinding: { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" } },
  Secret: {},
  Service: { spec: { selector: podLabels, ports: [{ port: 80 }] } },
  ServiceAccount: {},
  StatefulSet: workload,
};

/** The kinds that the role `admin` may create. */
export const userKinds: readonly string[] = Object.keys(newObjects);

/** Every label and annotation that the source declares, so a new one is drawn without a change here. */
export const brambleNames: readonly string[] = [...new Set(declaredNames().map(({ name }) => name))];

const labelValues = ["true", "false", "1", "b1", "notes", "shop", userMark];
const annotationValues = [
  ...labelValues,
  "",
  "{}",
  "[]",
  "1h",
  "abandoned",
  "shop/notes",
  "moving to b1",
  "2027-01-01T03:00:00Z",
  `${userMark} by admin from the backup of 03:00`,
  JSON.stringify({ id: userMark, message: userMark, failure: userMark }),
  JSON.stringify([{ container: "main", from: "notes:1", to: `notes:${userMark}` }]),
];

/** A text that the fleet might write, one that it never would, or any JSON. */
export function annotationValue(further: readonly string[] = []): fc.Arbitrary<string> {
  const marked = fc.string({ unit: "binary", maxLength: 40 }).map((text) => `${userMark} ${text}`);
  return fc.oneof(fc.constantFrom(...annotationValues, ...further), marked, fc.json({ maxDepth: 2 }));
}

export function namespaceUserWrite(choices: WriteChoices = {}): fc.Arbitrary<UserWrite> {
  const { names = ["notes", "data"], kinds = userKinds, values = [] } = choices;
  const withValues = (value: fc.Arbitrary<string>, maxKeys: number) =>
    fc.dictionary(fc.constantFrom(...brambleNames), fc.option(value), { maxKeys, noNullPrototype: true });
  return fc.record({
    kind: fc.constantFrom(...kinds),
    name: fc.constantFrom(...names),
    isInTemplate: fc.boolean(),
    labels: withValues(fc.constantFrom(...labelValues), 2),
    annotations: withValues(annotationValue(values), 6),
  });
}

/** Patches the object, or creates it. The API may refuse a value: the reply tells. */
export async function sendUserWrite(user: Tenant, write: UserWrite): Promise<LooseReply> {
  const { kind, name, labels, annotations } = write;
  const fields = newObjects[kind] ?? {};
  const path = write.isInTemplate ? findTemplatePath(fields) : [];
  const patch = path.reduceRight<object>((inner, key) => ({ [key]: inner }), { metadata: { labels, annotations } });
  const reply = await user.tryPatch(kind, name, patch);
  if (reply.status !== 404) return reply;
  const created = merge(fields, patch);
  if (kind === "Event") created.involvedObject = { ...created.involvedObject, namespace: user.namespace };
  return user.tryCreate(kind, name, created);
}

function findTemplatePath(fields: Loose): string[] {
  const paths = [["template"], ["spec", "template"], ["spec", "jobTemplate", "spec", "template"]];
  return paths.find((path) => path.reduce((inner, key) => inner?.[key], fields) !== undefined) ?? [];
}

function merge(base: Loose, patch: Loose): Loose {
  if (typeof patch !== "object") return patch;
  const given = Object.entries(patch).filter(([, value]) => value !== null);
  return { ...base, ...Object.fromEntries(given.map(([key, value]) => [key, merge(base?.[key], value)])) };
}
