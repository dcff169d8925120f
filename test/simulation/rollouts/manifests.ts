/** The objects that the user of a story applies. */
import { windows } from "./hours.ts";
import type { BoardPlan, Policy, Release, Settings, Story } from "./story.ts";

export const setName = "app";
export const mayStopCommand = "may-stop";
const stopQuestion = { "bramble.io/may-stop-command": mayStopCommand, "bramble.io/may-stop-limit": "24h" };
const canaryLabels = { ring: "canary" };
const valueLabels = { token: "given" };

export function imageOf(release: number): string {
  return `registry.example/app:${release}`;
}

export function labelsOf({ isCanary, lacks }: BoardPlan): Record<string, string> {
  return { ...(isCanary && canaryLabels), ...(lacks !== "value" && valueLabels) };
}

/** The release whose template a release has. */
function templateReleaseOf({ releases }: Story, release: Release): Release {
  return releases.findLast(({ number, changes }) => number <= release.number && changes !== "value") ?? release;
}

export function daemonSetOf(story: Story, release: Release): object {
  const { settings } = story;
  const { pace, surges, minReadySeconds, probe } = settings;
  const { number, needs } = templateReleaseOf(story, release);
  const built = story.releases.findLast(
    (each) =>
      each.number <= number && each.changes === "image" && (each.number === number || each.flaw !== "unfetchable"),
  );
  const fromSettings = (name: string) => ({ name, valueFrom: { configMapKeyRef: { name: "settings", key: name } } });
  const container = {
    name: "main",
    image: imageOf(built?.number ?? 0),
    env: [
      { name: "RELEASE", value: `${number}` },
      fromSettings("MODE"),
      ...(needs.includes("value") ? [fromSettings("TOKEN")] : []),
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
  };
  const asks = story.steps.some(({ type }) => type === "sale" || type === "stays busy");
  const rollingUpdate = surges ? { maxSurge: pace, maxUnavailable: 0 } : { maxUnavailable: pace };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: setName, annotations: annotationsOf(settings) },
    spec: {
      selector: { matchLabels: { app: setName } },
      minReadySeconds,
      revisionHistoryLimit: story.boards.length % 2 === 0 ? 10 : 0,
      ...(pace !== undefined && { updateStrategy: { type: "RollingUpdate", rollingUpdate } }),
      template: {
        metadata: { labels: { app: setName }, ...(asks && { annotations: stopQuestion }) },
        spec: {
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          containers: [{ ...container, securityContext }],
        },
      },
    },
  };
}

/** A board blames only a pod with such a right for its lost link. */
const securityContext = { capabilities: { add: ["NET_ADMIN"] } };

function annotationsOf({ care }: Settings): Record<string, string> {
  if (care === "plain") return {};
  const restarts = { "bramble.io/restart-on-change": "true" };
  if (care === "auto-rollback") return { ...restarts, "bramble.io/auto-rollback": "true" };
  return { ...restarts, "bramble.io/rollout-policy": care === "gradual" ? care : "careful" };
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

/** `MODE` is the number of the last release that has set it. */
export function settingsOf(mode: number): object {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { MODE: `${mode}` } };
}

export const tokenVariant = {
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: {
    name: "settings-token",
    labels: { "bramble.io/variant-of": "settings" },
    annotations: { "bramble.io/nodes": "token=given" },
  },
  data: { TOKEN: "secret" },
};

export const sensorDevice = {
  apiVersion: "bramble.io/v1",
  kind: "Device",
  metadata: { name: "sensor" },
  spec: { usb: { vendor: "10c4", product: "ea60" } },
};
