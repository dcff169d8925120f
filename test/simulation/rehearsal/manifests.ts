/** The objects that the user of a rehearsal creates. */
import { imageOf } from "./fleet/registry.ts";
import type { Stage } from "./stage.ts";
import type { Application, Storage } from "./steps.ts";

export const classesPath = "/apis/storage.k8s.io/v1/storageclasses";
export const volumesPath = "/api/v1/persistentvolumes";
export const claimsPath = (namespace: string) => `/api/v1/namespaces/${namespace}/persistentvolumeclaims`;
export const deploymentsPath = (namespace: string) => `/apis/apps/v1/namespaces/${namespace}/deployments`;

const secondsText = (durationMs: number) => `${durationMs / 1_000}s`;

export function storageClass({ times, ssdPath }: Stage, storage: Storage): object {
  const annotations = {
    "bramble.io/trash-time": secondsText(times.trashMs),
    "bramble.io/copy-interval": secondsText(times.copyIntervalMs),
    ...(storage !== "plain" && { "bramble.io/copies": "1" }),
  };
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: storage, annotations },
    provisioner: "bramble.io/local",
    volumeBindingMode: "WaitForFirstConsumer",
    ...(storage === "ssd" && { parameters: { path: ssdPath } }),
  };
}

export function claim({ times }: Stage, app: Application, name: string, volumeName?: string): object {
  const annotations = app.promotesItself ? { "bramble.io/promote-after": secondsText(times.promoteAfterMs) } : {};
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, annotations },
    spec: {
      storageClassName: app.storage,
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "10Mi" } },
      ...(volumeName !== undefined && { volumeName }),
    },
  };
}

function listWorkloadAnnotations({ updatesItself, hasStandby }: Application): Record<string, string> {
  return {
    ...(updatesItself && { "bramble.io/updates": "patch" }),
    ...(hasStandby && { "bramble.io/standby": "1" }),
  };
}

/** `database` is the name of that service. */
export function composeFile(app: Application, database: string): object {
  const { name, claims, endsSlowly } = app;
  const service = (own: readonly string[], environment: object) => ({
    restart: "always",
    stop_grace_period: endsSlowly ? "10s" : "2s",
    environment: { ...environment, ...(endsSlowly && { ENDS_SLOWLY: "yes" }) },
    volumes: own.map((one) => `${one}:/data/${one}:nocopy`),
  });
  return {
    name,
    services: {
      [database]: { image: "registry.example/database:15", ...service(claims.slice(0, 1), { DATABASE: name }) },
      app: {
        image: imageOf(0),
        deploy: { labels: listWorkloadAnnotations(app) },
        ...service(claims.slice(1), { APPLICATION: name, NEEDS_DATABASE: "yes" }),
      },
    },
    volumes: Object.fromEntries(claims.map((one) => [one, {}])),
  };
}

export function deployment(stage: Stage, app: Application, name: string): object {
  const { claims, updatesItself, endsSlowly } = app;
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, annotations: listWorkloadAnnotations(app) },
    spec: {
      strategy: { type: updatesItself ? "RollingUpdate" : "Recreate" },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: stage.podSpec(app.name, claims, false, endsSlowly) },
    },
  };
}

/** The part of a pod's spec that is the same on every stage: each claim is at `/data/CLAIM`. */
export function podWithClaims(
  claims: readonly string[],
  container: object,
  hostPaths: Readonly<Record<string, string>> = {},
): object {
  const places = Object.entries(hostPaths);
  const volumeMounts = [
    ...claims.map((name, index) => ({ name: `data-${index}`, mountPath: `/data/${name}` })),
    ...places.map(([name]) => ({ name, mountPath: `/${name}` })),
  ];
  return {
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 2,
    containers: [{ name: "main", image: "bramble/hello:1", volumeMounts, ...container }],
    volumes: [
      ...claims.map((claimName, index) => ({ name: `data-${index}`, persistentVolumeClaim: { claimName } })),
      ...places.map(([name, path]) => ({ name, hostPath: { path } })),
    ],
  };
}
