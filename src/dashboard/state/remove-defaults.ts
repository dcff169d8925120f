/** Removes the fields of an object that the API server fills in again with the same values. Pure. */
import { defaultPullPolicy } from "#api/kinds/default-pull-policy.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sameJson } from "#lib/same-json.ts";

type Fields = Readonly<Record<string, unknown>>;

const pod = String.raw`^(Deployment|DaemonSet|StatefulSet|ReplicaSet|Job|CronJob\.spec\.jobTemplate)\.spec\.template\.spec`;
const container = String.raw`${pod}\.(containers|initContainers)`;
const rollingUpdate = (settings: Fields) => ({ type: "RollingUpdate", rollingUpdate: settings });

/**
 * The defaults of each part of an object, by its path without indexes. The kinds' schemas have them, too, but are too
 * large for the page. A test compares the two.
 */
const defaultsByPath: readonly (readonly [path: RegExp, find: (part: Fields) => Fields])[] = [
  [/^Secret$/, () => ({ type: "Opaque" })],
  [
    /^Deployment\.spec$/,
    () => ({
      strategy: rollingUpdate({ maxUnavailable: "25%", maxSurge: "25%" }),
      revisionHistoryLimit: 10,
      progressDeadlineSeconds: 600,
    }),
  ],
  [
    /^DaemonSet\.spec$/,
    () => ({ updateStrategy: rollingUpdate({ maxUnavailable: 1, maxSurge: 0 }), revisionHistoryLimit: 10 }),
  ],
  [
    /^StatefulSet\.spec$/,
    () => ({
      podManagementPolicy: "OrderedReady",
      updateStrategy: rollingUpdate({ partition: 0 }),
      revisionHistoryLimit: 10,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    }),
  ],
  [
    /^StatefulSet\.spec\.volumeClaimTemplates$/,
    () => ({ apiVersion: "v1", kind: "PersistentVolumeClaim", status: { phase: "Pending" } }),
  ],
  [/^StatefulSet\.spec\.volumeClaimTemplates\.spec$/, () => ({ volumeMode: "Filesystem" })],
  [
    /^CronJob\.spec$/,
    () => ({ concurrencyPolicy: "Allow", suspend: false, successfulJobsHistoryLimit: 3, failedJobsHistoryLimit: 1 }),
  ],
  [/^CronJob\.spec\.jobTemplate(\.spec\.template)?$/, () => ({ metadata: {} })],
  [
    /^Job\.spec$/,
    ({ completions, parallelism, backoffLimitPerIndex, podFailurePolicy }) => ({
      ...(completions !== undefined && { parallelism: 1 }),
      ...(parallelism === 1 && { completions: 1 }),
      ...(backoffLimitPerIndex === undefined && { backoffLimit: 6 }),
      ...(podFailurePolicy === undefined && { podReplacementPolicy: "TerminatingOrFailed" }),
      completionMode: "NonIndexed",
      suspend: false,
      manualSelector: false,
    }),
  ],
  [
    new RegExp(`${pod}$`),
    ({ serviceAccountName }) => ({
      restartPolicy: "Always",
      terminationGracePeriodSeconds: 30,
      dnsPolicy: "ClusterFirst",
      securityContext: {},
      schedulerName: "default-scheduler",
      serviceAccount: serviceAccountName,
    }),
  ],
  [new RegExp(String.raw`${pod}\.volumes\.(configMap|secret|projected|downwardAPI)$`), () => ({ defaultMode: 0o644 })],
  [new RegExp(String.raw`${pod}\.volumes\.hostPath$`), () => ({ type: "" })],
  [
    new RegExp(`${container}$`),
    ({ image = "" }) => ({
      resources: {},
      terminationMessagePath: "/dev/termination-log",
      terminationMessagePolicy: "File",
      imagePullPolicy: defaultPullPolicy(String(image)),
    }),
  ],
  [new RegExp(String.raw`${container}\.ports$`), () => ({ protocol: "TCP" })],
  [
    new RegExp(String.raw`${container}\.\w+Probe$`),
    () => ({ timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 }),
  ],
  [new RegExp(String.raw`${container}\..+\.httpGet$`), () => ({ scheme: "HTTP" })],
  [new RegExp(String.raw`${pod}\..+\.fieldRef$`), () => ({ apiVersion: "v1" })],
];

/** A number of replicas stays even if it is 1, because people often change it. */
export function removeDefaults(object: PlainObject): PlainObject {
  const { apiVersion, kind, metadata } = object;
  return { apiVersion, kind, metadata, ...removeFromPart(object, kind) };
}

function removeFromPart(part: Fields, path: string): Fields {
  const defaults = new Map(Object.entries(defaultsByPath.find(([pattern]) => pattern.test(path))?.[1](part) ?? {}));
  return Object.fromEntries(
    Object.entries(part)
      .filter(([field, value]) => !(defaults.has(field) && sameJson(value, defaults.get(field))))
      .map(([field, value]) => [field, removeFromValue(value, `${path}.${field}`)]),
  );
}

function removeFromValue(value: unknown, path: string): unknown {
  if (Array.isArray(value)) return value.map((item) => removeFromValue(item, path));
  return isPlainObject(value) ? removeFromPart(value, path) : value;
}
