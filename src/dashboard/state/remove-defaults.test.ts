import { describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { type AnyResource, apiVersionOfResource } from "#api/resource.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { toEditable } from "#api-machinery/patch/object-edit.ts";
import { removeDefaults } from "./remove-defaults.ts";

const selector = { matchLabels: { app: "web" } };
const containers = [
  {
    name: "web",
    image: "web:1",
    ports: [{ containerPort: 80 }, { containerPort: 53, protocol: "UDP" }],
    env: [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    readinessProbe: { httpGet: { path: "/", port: 80 }, periodSeconds: 5 },
  },
  { name: "newest", image: "web" },
  { name: "cached", image: "web", imagePullPolicy: "IfNotPresent" },
];
const volumes = [
  { name: "settings", configMap: { name: "web" } },
  { name: "key", secret: { secretName: "web", defaultMode: 0o400 } },
  { name: "host", hostPath: { path: "/srv" } },
];
const spec = { containers, initContainers: [{ name: "first", image: "web:1" }], volumes, serviceAccountName: "web" };
const template = { metadata: { labels: selector.matchLabels }, spec };
const once = { template: { ...template, spec: { ...spec, restartPolicy: "Never" } } };
const claim = { metadata: { name: "data" }, spec: { resources: { requests: { storage: "1Gi" } } } };

describe("removeDefaults", () => {
  it.each<[AnyResource, object]>([
    [deploymentResource, { spec: { replicas: 1, selector, template } }],
    [deploymentResource, { spec: { replicas: 2, selector, template, strategy: { type: "Recreate" } } }],
    [daemonSetResource, { spec: { selector, template } }],
    [
      statefulSetResource,
      { spec: { replicas: 1, serviceName: "a", selector, template, volumeClaimTemplates: [claim] } },
    ],
    [jobResource, { spec: once }],
    [jobResource, { spec: { ...once, parallelism: 1 } }],
    [jobResource, { spec: { ...once, parallelism: 2, completions: 1 } }],
    [jobResource, { spec: { ...once, backoffLimitPerIndex: 1, backoffLimit: 6 } }],
    [cronJobResource, { spec: { schedule: "@daily", jobTemplate: { spec: once } } }],
    [secretResource, { data: { type: "T3BhcXVl" } }],
  ])("gives back the manifest from which the API has made an object (%#)", (resource, fields) => {
    const { kind, schema } = resource;
    const manifest = { apiVersion: apiVersionOfResource(resource), kind, metadata: { name: "web" }, ...fields };
    const stored = toEditable(plainObjectSchema.parse(schema.parse(manifest)));
    expect(removeDefaults(stored)).toEqual(manifest);
  });
});
