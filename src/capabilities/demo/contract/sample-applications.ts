/** What the demo's fleet runs from the start. */

import { apiPath } from "#api/api-path.ts";
import { siteLabel } from "#api/board-labels.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { autoRollbackAnnotation, policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { canaryLabels, firstSite } from "./plan-boards.ts";

export const namespace = "default";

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

function createPolicy(name: string, stages: readonly object[]): ApiRequest {
  const body = { metadata: { name }, spec: { stages, maxUnavailable: "25%" } };
  return { method: "POST", path: apiPath({ resource: "rolloutpolicies" }), body };
}

/** One apply of a Compose file. */
export interface SampleRevision {
  readonly description: string;
  readonly compose: string;
}

/** A visitor should not have to wait for a stage as long as a real fleet does. */
const waitSeconds = 5;

const undoesItself = { [autoRollbackAnnotation]: "true" };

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
  createPolicy("sensors", [
    { name: "first", count: 1, waitSeconds },
    { name: "rest", waitSeconds },
  ]),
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

const globalService = (policy: string) => `x-on-every-board: &on-every-board
  restart: always
  deploy:
    mode: global
    labels:
      ${policyAnnotation}: ${policy}
`;

export const sensorRevision: SampleRevision = {
  description: "Read the temperature",
  compose: `name: sensor

${globalService("sensors")}
services:
  sensor:
    <<: *on-every-board
    image: example.org/sensor:1
  uploader:
    <<: *on-every-board
    image: example.org/uploader:1
`,
};

function writeKioskFile(screenTag: number, catalogueTag: number): string {
  return `name: kiosk

${globalService("kiosks")}
services:
  screen:
    <<: *on-every-board
    image: example.org/screen:${screenTag}
    environment:
      GREETING: Welcome
  catalogue:
    <<: *on-every-board
    image: example.org/catalogue:${catalogueTag}
  printer:
    <<: *on-every-board
    image: example.org/printer:1
`;
}

/** What a demo of many boards runs besides. */
export const kiosk = {
  project: { namespace, name: `${namespace}.kiosk` },
  policy: createPolicy("kiosks", [
    { name: "canary", nodeSelector: { matchLabels: canaryLabels }, waitSeconds },
    { name: firstSite, nodeSelector: { matchLabels: { [siteLabel]: firstSite } }, waitSeconds },
    { name: "rest", approval: true, waitSeconds },
  ]),
  first: { description: "Open the kiosks", compose: writeKioskFile(1, 1) },
  second: { description: "Show the winter prices", compose: writeKioskFile(2, 2) },
};
