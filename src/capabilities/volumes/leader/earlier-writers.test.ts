/** Workloads that replace others on the same data, with the real command, API, controllers and scheduler. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { namespaceManifests } from "#capabilities/backups/leader/namespace-objects.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

vi.setConfig({ testTimeout: 120_000 });

const claim = { persistentVolumeClaim: { claimName: "data" } };
let fleet: SmallFleet;
let home: string;
/** At each start of a pod, the workloads whose pods its board has. Terminating pods count. */
let starts: string[];

const listPods = async () => (await fleet.client.list(podResource)).items;

function workload(
  name: string,
  { kind = "Deployment", source = claim as object, readOnly = false, args = ["db"], strategy = {}, image = "db" } = {},
): object {
  const labels = { app: name };
  const containers = [{ name: "main", image, args, volumeMounts: [{ name: "data", mountPath: "/data", readOnly }] }];
  const template = { metadata: { labels }, spec: { containers, volumes: [{ name: "data", ...source }] } };
  const spec = {
    selector: { matchLabels: labels },
    template,
    ...(kind === "StatefulSet" ? { serviceName: name } : { strategy }),
  };
  return { apiVersion: "apps/v1", kind, metadata: { name, labels: { part: "shop" } }, spec };
}

async function apply(object: object, flags = ""): Promise<void> {
  const file = join(home, "manifest.json");
  writeFileSync(file, JSON.stringify(object));
  const connect = async () => connectionTo(fleet.test.api.asTransport(administrator));
  const actions = { connect, boardOfFleet: async () => undefined };
  const { code, err } = await brambleCommand(`apply -f ${file}${flags}`, { actions, meanwhile: () => fleet.pass(200) });
  expect(code, err).toBe(0);
}

function waitUntilRunning(...names: string[]): Promise<void> {
  return fleet.until(`${names} run`, async () => {
    const pods = await listPods();
    return pods.every(isPodReady) && `${pods.map(({ metadata }) => metadata.labels?.["app"]).sort()}` === `${names}`;
  });
}

async function startFirst(source: object = claim): Promise<void> {
  await apply(workload("db", { source }));
  await waitUntilRunning("db");
  await fleet.pass(3_000);
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  home = mkdtempSync(join(tmpdir(), "bramble-writers-"));
  starts = [];
  const board = fleet.boards.get("b1") ?? expect.unreachable();
  board.statusOf = () => {
    const pods = [...board.slice.values()].filter(({ kind }) => kind === "Pod");
    starts.push(`${pods.map(({ metadata }) => Object(metadata["labels"]).app).sort()}`);
    return undefined;
  };
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec });
});
afterEach(async () => {
  await fleet.stop();
  rmSync(home, { recursive: true });
});

it.each([
  ["Deployment", "the claim data", claim],
  ["StatefulSet", "the claim data", claim],
  ["Deployment", "the host path /srv/db", { hostPath: { path: "/srv/db" } }],
])("a new %s on %s waits for the writer that is pruned a minute later", async (kind, data, source) => {
  await startFirst(source);
  await apply(workload("postgres", { kind, source }));
  await fleet.pass(60_000);
  const waiting = (await listPods()).find(({ spec }) => spec.nodeName === undefined);
  expect(findCondition(waiting?.status.conditions, "PodScheduled")?.message).toMatch(`writes to ${data}`);
  await fleet.changeLeader();
  await apply(workload("postgres", { kind, source }), " --prune -l part=shop");
  await waitUntilRunning("postgres");
  expect(starts).toEqual(["db", "postgres"]);
});

it("a workload that is deleted and created again at once waits for its earlier pod", async () => {
  await apply(workload("db"));
  await waitUntilRunning("db");
  const [first] = await listPods();
  const { items } = await fleet.client.list(deploymentResource);
  for (const deployment of items) await fleet.client.remove(deploymentResource, deployment, {});
  await fleet.test.send("POST", "/apis/apps/v1/namespaces/default/deployments", workload("db"));
  await fleet.until("the first is gone", async () =>
    (await listPods()).every(({ metadata }) => metadata.uid !== first?.metadata.uid),
  );
  await waitUntilRunning("db");
  expect(starts).toEqual(["db", "db"]);
});

it("a workload that joins a writer which stays runs beside it, and its later pods do not wait", async () => {
  await startFirst();
  await apply(workload("worker", { args: ["worker"] }));
  await waitUntilRunning("db", "worker");
  for (const pod of await listPods()) await fleet.client.remove(podResource, pod, {});
  await fleet.pass(3_000);
  expect(starts).toHaveLength(4);
});

it("a workload that only reads does not wait", async () => {
  await startFirst();
  await apply(workload("reader", { readOnly: true }));
  await fleet.pass(3_000);
  expect(starts).toEqual(["db", "db,reader"]);
});

it("a twin with another tag and other options waits, until its author allows two writers", async () => {
  await startFirst();
  const twin = { image: "db:2", args: ["db", "--fast"] };
  await apply(workload("twin", twin));
  await fleet.pass(60_000);
  expect(starts).toEqual(["db"]);
  await apply(workload("twin", { ...twin, strategy: { rollingUpdate: { maxSurge: 1 } } }));
  await waitUntilRunning("db", "twin");
});

it.each([
  ["a twin that waited still waits", 60_000, ["db"]],
  ["workloads of one apply run together again", 0, ["db", "twin"]],
])("after a restore, %s", async (_, apartMs, expected) => {
  await apply(workload("db"));
  await fleet.pass(apartMs);
  await apply(workload("twin"));
  const { items } = await fleet.client.list(deploymentResource);
  for (const deployment of items) await fleet.client.remove(deploymentResource, deployment, {});
  await fleet.until("no pod is left", async () => (await listPods()).length === 0);
  for (const manifest of namespaceManifests(items, "default", { schedule: "all", backup: "1" })) await apply(manifest);
  await fleet.pass(60_000);
  expect((await listPods()).filter(isPodReady).map(({ metadata }) => metadata.labels?.["app"])).toEqual(expected);
});

it.each([
  ["no strategy", {}, claim, "db"],
  ["a host path", {}, { hostPath: { path: "/srv/db" } }, "db"],
  ["an export's defaults", { rollingUpdate: { maxSurge: "25%", maxUnavailable: "25%" } }, claim, "db"],
  ["a surge that its author asked for", { rollingUpdate: { maxSurge: 1 } }, claim, "db,db"],
  ["a read-only claim", {}, { persistentVolumeClaim: { claimName: "data", readOnly: true } }, "db,db"],
  ["a ReadWriteMany claim", {}, { persistentVolumeClaim: { claimName: "shared" } }, "db,db"],
])(
  "at the update of a single replica with %s, the old pod ends first unless two writers are allowed",
  async (_, strategy, source, expected) => {
    const spec = { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Mi" } } };
    await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "shared" }, spec });
    await apply(workload("db", { source, strategy }));
    await waitUntilRunning("db");
    await apply(workload("db", { source, strategy, args: ["db", "--fast"] }));
    await fleet.until("the new pod starts", async () => starts.length === 2);
    expect(starts).toEqual(["db", expected]);
  },
);
