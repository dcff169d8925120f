import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { makeCronJob, makeDaemonSet, makeDeployment, makeStatefulSet } from "#test/support/client/objects.ts";
import { overlapsWriters } from "./second-writer.ts";

const claim = { persistentVolumeClaim: { claimName: "data" } };
const folder = { hostPath: { path: "/srv/db" } };
const nfs = { nfs: { server: "nas", path: "/db" } };
const recreate = { strategy: { type: "Recreate" } };
const surge = { updateStrategy: { rollingUpdate: { maxSurge: "10%", maxUnavailable: 0 } } };

function using(volume: object, spec: object = {}, mount: object = {}) {
  const containers = [{ name: "main", image: "db:1", volumeMounts: [{ name: "v", mountPath: "/data", ...mount }] }];
  return { spec: { ...spec, template: { spec: { containers, volumes: [{ name: "v", ...volume }] } } } };
}

function makeComposeService(deploy: string): Workload {
  const { all } = converted(
    `services: {db: {image: db, volumes: ["data:/data"], deploy: {${deploy}}}}\nvolumes: {data: {}}`,
  );
  return deploymentResource.schema.parse(all.find(({ kind }) => kind === "Deployment"));
}

it.each<[string, Workload]>([
  ["a claim", makeDeployment("db", using(claim))],
  ["a claim of several replicas", makeDeployment("db", using(claim, { replicas: 2 }))],
  ["no surge", makeDeployment("db", using(claim, { strategy: { rollingUpdate: { maxSurge: 0 } } }))],
  ["a host path", makeDeployment("db", using(folder))],
  ["a host path of each replica", makeDeployment("db", using(folder, { replicas: 2 }))],
  ["NFS", makeDeployment("db", using(nfs))],
  ["a DaemonSet's surge", makeDaemonSet("db", using(folder, surge))],
  ["start-first", makeComposeService("update_config: {order: start-first}")],
])("finds a second writer with %s", (_, workload) => {
  expect(overlapsWriters(workload)).toBe(true);
});

it.each<[string, Workload]>([
  ["Recreate", makeDeployment("db", using(claim, recreate))],
  ["replicas that share an export anyway", makeDeployment("db", using(nfs, { replicas: 2 }))],
  ["a read-only mount", makeDeployment("db", using(claim, {}, { readOnly: true }))],
  ["a read-only claim", makeDeployment("db", using({ persistentVolumeClaim: { claimName: "data", readOnly: true } }))],
  ["a pod's own directory", makeDeployment("db", using({ emptyDir: {} }))],
  ["the time zone", makeDeployment("db", using({ hostPath: { path: "/etc/localtime" } }))],
  ["a usual DaemonSet", makeDaemonSet("db", using(folder))],
  ["a StatefulSet", makeStatefulSet("db", using(claim))],
  ["a CronJob", makeCronJob("db", { spec: { jobTemplate: using(claim) } })],
  ["a usual Compose service", makeComposeService("")],
])("finds none with %s", (_, workload) => {
  expect(overlapsWriters(workload)).toBe(false);
});
