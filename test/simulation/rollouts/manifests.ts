/** The objects that the user of a story applies. */
import { windows } from "./hours.ts";
import {
  type BoardPlan,
  type Policy,
  type Release,
  readsValues,
  type Service,
  type Settings,
  type Story,
} from "./story.ts";

const projectKey = "default.shop";
const projectLabels = { "bramble.io/compose-project": projectKey };
export const mayStopCommand = "may-stop";
const stopQuestion = { "bramble.io/may-stop-command": mayStopCommand, "bramble.io/may-stop-limit": "24h" };
const canaryLabels = { ring: "canary" };
const largeLabels = { size: "large" };
const valueLabels = { token: "given" };

/** The application, as commands name it. */
export function targetOf({ project }: Settings): string {
  return project === undefined ? "daemonset/app" : "app/shop";
}

export function imageOf({ role, built }: Service): string {
  return `registry.example/${role}:${built}`;
}

export function labelsOf({ isCanary, isLarge, lacks }: BoardPlan): Record<string, string> {
  return { ...(isCanary && canaryLabels), ...(isLarge && largeLabels), ...(lacks !== "value" && valueLabels) };
}

export function projectOf(release: Release, settings: Settings): object {
  return {
    apiVersion: "bramble.io/v1",
    kind: "Project",
    metadata: { name: projectKey, labels: projectLabels, annotations: careOf(settings) },
    spec: {
      services: release.services.map((service) => ({
        kind: "DaemonSet",
        name: service.name,
        digest: `${service.since}`,
      })),
      description: `release ${release.number}`,
    },
  };
}

function findAwaited({ settings }: Story, { services }: Release, { role }: Service): string | undefined {
  return role === "till" && settings.project?.waitsForDb ? services.find(({ role }) => role === "db")?.name : undefined;
}

export function daemonSetOf(story: Story, release: Release, service: Service): object {
  const { settings } = story;
  const { project, care, pace, surges, minReadySeconds } = settings;
  const asks = service.role === "till" && story.steps.some(({ type }) => type === "sale" || type === "stays busy");
  const rollingUpdate = surges ? { maxSurge: pace, maxUnavailable: 0 } : { maxUnavailable: pace };
  const awaited = findAwaited(story, release, service);
  const labels = { "app.kubernetes.io/name": service.name, ...(project && projectLabels) };
  const lifecycle = awaited && { containers: { main: { startsAfter: { [`${awaited}/main`]: "healthy" } } } };
  const annotations = {
    ...careOf(settings),
    ...((project !== undefined || care !== "plain") && { "bramble.io/restart-on-change": "true" }),
    ...(project && {
      "bramble.io/applied": `${service.since}`,
      "bramble.io/lifecycle": JSON.stringify(lifecycle ?? {}),
    }),
  };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: service.name, labels, annotations },
    spec: {
      selector: { matchLabels: labels },
      minReadySeconds,
      revisionHistoryLimit: story.boards.length % 2 === 0 ? 10 : 0,
      ...(pace !== undefined && { updateStrategy: { type: "RollingUpdate", rollingUpdate } }),
      template: {
        metadata: {
          labels,
          annotations: {
            ...(asks && stopQuestion),
            ...(awaited && { "bramble.io/starts-after": `${awaited}=healthy` }),
          },
        },
        spec: {
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          ...(service.isPartial && { nodeSelector: largeLabels }),
          containers: [containerOf(story, service)],
        },
      },
    },
  };
}

function containerOf({ settings: { probe }, releases }: Story, service: Service): object {
  const isTill = service.role === "till";
  const needs = (isTill && releases[service.since]?.needs) || [];
  const keys = [
    ...(readsValues(service) ? ["MODE", "GROUP"] : []),
    ...(isTill ? ["OWN"] : []),
    ...(needs.includes("value") ? ["TOKEN"] : []),
  ];
  return {
    name: "main",
    image: imageOf(service),
    env: [
      { name: "ROLE", value: service.role },
      { name: "RELEASE", value: `${service.since}` },
      ...keys.map((name) => ({ name, valueFrom: { configMapKeyRef: { name: "settings", key: name } } })),
    ],
    resources: {
      requests: { memory: needs.includes("memory") ? "600Mi" : "32Mi" },
      ...(needs.includes("device") && { limits: { "devices.bramble.io/sensor": "1" } }),
    },
    ...(probe && {
      [probe]: {
        exec: { command: ["serves"] },
        periodSeconds: 10,
        failureThreshold: probe === "startupProbe" ? 1_000 : 1,
      },
    }),
    // A board blames only a pod with such a right for its lost link.
    securityContext: { capabilities: { add: ["NET_ADMIN"] } },
  };
}

function careOf({ care }: Settings): Record<string, string> {
  if (care === "plain") return {};
  if (care === "auto-rollback") return { "bramble.io/auto-rollback": "true" };
  return { "bramble.io/rollout-policy": care === "gradual" ? care : "careful" };
}

export function policyOf({ first, maxFailures, hasHours, goesBack }: Policy): object {
  const chosen = first === "canaries" ? { nodeSelector: { matchLabels: canaryLabels } } : { count: first };
  return {
    apiVersion: "bramble.io/v1",
    kind: "RolloutPolicy",
    metadata: { name: "careful" },
    spec: {
      stages: [
        { name: "first", ...chosen, waitSeconds: 45 },
        { name: "some", count: "30%", waitSeconds: 10 },
        { name: "rest", maxFailures },
      ],
      ...(hasHours && { hours: { switch: windows } }),
      autoRollback: goesBack,
      deadlineSeconds: 90,
    },
  };
}

export function settingsOf(mode: number): object {
  const data = { MODE: `${mode}`, GROUP: "0", OWN: "0" };
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data };
}

function variantOf(name: string, nodes: string, data: Record<string, string>) {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: `settings-${name}`,
      labels: { "bramble.io/variant-of": "settings" },
      annotations: { "bramble.io/nodes": nodes },
    },
    data,
  };
}

export type Variant = ReturnType<typeof variantOf>;

export const tokenVariant = variantOf("token", "token=given", { TOKEN: "secret" });

export function groupVariantOf(value: number): Variant {
  return variantOf("large", "size=large", { GROUP: `${value}` });
}

export function ownVariantOf(board: string, value: number): Variant {
  return variantOf(board, `kubernetes.io/hostname=${board}`, { OWN: `${value}` });
}

export const sensorDevice = {
  apiVersion: "bramble.io/v1",
  kind: "Device",
  metadata: { name: "sensor" },
  spec: { usb: { vendor: "10c4", product: "ea60" } },
};
