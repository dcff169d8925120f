/** What the demo's fleet runs from the start. */

import { apiPath } from "#api/api-path.ts";
import { siteLabel } from "#api/board-labels.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { autoRollbackAnnotation, policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { canaryLabels, firstSite } from "./plan-boards.ts";

const namespace = "default";

function buildWorkloadSpec(name: string, spec: object): object {
  const labels = { app: name };
  return { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
}

function create(
  resource: string,
  name: string,
  spec: object,
  annotations: Readonly<Record<string, string>> = {},
): ApiRequest {
  return { method: "POST", path: apiPath({ resource, namespace }), body: { metadata: { name, annotations }, spec } };
}

const undoesItself = { [autoRollbackAnnotation]: "true" };

const sensor = { containers: [{ name: "sensor", image: "example.org/sensor:1" }] };

const notes = {
  containers: [
    {
      name: "notes",
      image: "example.org/notes:1",
      ports: [{ containerPort: 8080 }],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
  ],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "notes-data" } }],
};

export const sampleApplications: readonly ApiRequest[] = [
  create(
    "daemonsets",
    "sensor",
    { ...buildWorkloadSpec("sensor", sensor), updateStrategy: { rollingUpdate: { maxUnavailable: "25%" } } },
    undoesItself,
  ),
  create("persistentvolumeclaims", "notes-data", {
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  }),
  create(
    "deployments",
    "notes",
    { ...buildWorkloadSpec("notes", notes), strategy: { type: "Recreate" } },
    undoesItself,
  ),
  create("services", "notes", { type: "LoadBalancer", selector: { app: "notes" }, ports: [{ port: 8080 }] }),
];

function buildKioskSpec(tag: string): object {
  const env = [{ name: "GREETING", value: "Welcome" }];
  return buildWorkloadSpec("kiosk", { containers: [{ name: "kiosk", image: `example.org/kiosk:${tag}`, env }] });
}

const stages = [
  { name: "canary", nodeSelector: { matchLabels: canaryLabels }, waitSeconds: 5 },
  { name: firstSite, nodeSelector: { matchLabels: { [siteLabel]: firstSite } }, waitSeconds: 5 },
  { name: "rest", approval: true, waitSeconds: 5 },
];

export const kioskPlace = { namespace, name: "kiosk" };
export const kioskPath = apiPath({ resource: "daemonsets", ...kioskPlace });

/** What a demo of many boards runs besides. */
export const kioskRequests: readonly ApiRequest[] = [
  {
    method: "POST",
    path: apiPath({ resource: "rolloutpolicies" }),
    body: { metadata: { name: "kiosks" }, spec: { stages, maxUnavailable: "25%" } },
  },
  create("daemonsets", "kiosk", buildKioskSpec("2"), { [policyAnnotation]: "kiosks" }),
];

/** A merge patch. */
export const kioskUpdate = { spec: buildKioskSpec("3") };
