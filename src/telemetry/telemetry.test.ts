/** The public topics of workloads, from an API server in this process. */

import { expect, it, onTestFinished } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { autoscalerResource } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { hashLabel, templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { takenPortsReport } from "#api/services/taken-ports.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { listMarks } from "#protocol/telemetry/board-list.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import {
  makeCronJob,
  makeDaemonSet,
  makeDeployment,
  makeNode,
  makePod,
  makeService,
  readyConditions,
} from "#test/support/client/objects.ts";
import { Telemetry } from "./telemetry.ts";

const placeOf = (name: string) => ({ name, namespace: "default" });
const amount = { usedBytes: 1, totalBytes: 100 };
const link = { receivedBytes: 0, sentBytes: 0 };
const metrics = {
  measured: "2026-01-01T00:00:00Z",
  uptimeSeconds: 1,
  load1: 0,
  memory: amount,
  disk: amount,
  link,
  pods: 1,
};

async function startTelemetry() {
  const ending = new AbortController();
  onTestFinished(() => ending.abort(new Error("the test is over")));
  const { api, clock } = await TestApi.open();
  const client = new ApiClient(api.asTransport(administrator));
  const environment = { clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const said = new Map<string, string | undefined>();
  const handlers: ((node: string, payload: Uint8Array) => void)[] = [];
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: {
        onTelemetry: (handler) => handlers.push(handler),
        onWill: () => {},
        onArrival: () => {},
        onPresence: () => {},
        connected: new Set(["b1"]),
      },
      voters: { sendToOthers: () => {}, onMessage: () => {}, onEnded: () => {} },
      extensions: [],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
      onFactsChange: () => () => {},
    },
    ending.signal,
  );
  const published: string[] = [];
  telemetry.outlets.add(
    {
      hasReaders: true,
      onReadersChange: () => {},
      retain(topic, payload) {
        const name = topic.replace("bramble/home/telemetry/v1/", "");
        if (said.get(name) !== payload) published.push(name);
        said.set(name, payload);
      },
      publish: () => {},
    },
    { homeAssistant: false, hasWill: false },
  );
  void informers.run(ending.signal);
  const soonAt = (topic: string) =>
    expect.poll(() => {
      clock.advance(100);
      return JSON.parse(said.get(topic) ?? "{}");
    });
  const soon = (resource: string) => soonAt(`namespaces/default/workloads/${resource}`);
  const measure = (fields: object) => {
    for (const handler of handlers) handler("b1", Buffer.from(JSON.stringify({ metrics, ...fields })));
  };
  return { client, telemetry, published, soon, soonAt, measure };
}

/** Creates the DaemonSet `web` with a ready pod on the board `b1`, and returns that pod's uid. */
async function createDaemonSet(client: ApiClient, status: object): Promise<string | undefined> {
  const node = await client.create(nodeResource, { ...makeNode("b1"), metadata: { name: "b1" } });
  await client.updateStatus(nodeResource, { ...node, status: makeNode("b1").status });
  const set = await client.create(daemonSetResource, { ...makeDaemonSet("web"), metadata: placeOf("web") });
  await client.updateStatus(daemonSetResource, { ...set, status: { ...set.status, observedGeneration: 1, ...status } });
  const owner = {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    name: "web",
    uid: set.metadata.uid ?? "",
    controller: true,
  };
  const labels = { app: "web", [hashLabel]: templateHash(set) };
  const wanted = makePod("web-1", {
    spec: { nodeName: "b1" },
    status: { phase: "Running", conditions: readyConditions },
  });
  const metadata = { ...placeOf("web-1"), labels, ownerReferences: [owner] };
  const pod = await client.create(podResource, { ...wanted, metadata });
  await client.updateStatus(podResource, { ...pod, status: wanted.status });
  return pod.metadata.uid;
}

it("counts the versions that the boards run, not the one that the workload asks for", async () => {
  const { client, telemetry, soon, soonAt } = await startTelemetry();
  await createDaemonSet(client, { updatedNumberScheduled: 1 });
  await soon("daemonsets/web").toMatchObject({ updated: 1, versions: [{ current: true, boards: 1, offline: 0 }] });
  const set = await client.get(daemonSetResource, placeOf("web"));
  const { template } = set.spec;
  const containers = template.spec.containers.map((each) => ({ ...each, image: "kiosk:3" }));
  const spec = { ...set.spec, template: { ...template, spec: { ...template.spec, containers } } };
  await client.update(daemonSetResource, { ...set, spec });
  const versions = [{ hash: templateHash(set), current: false, boards: 1 }];
  await soon("daemonsets/web").toMatchObject({ images: ["kiosk:3"], versions, updated: 0 });
  await soonAt("namespaces/default/pods/web-1").toMatchObject({ version: { hash: templateHash(set) } });
  expect(telemetry.overview(undefined).applications).toMatchObject([{ versions, offlineBoards: [] }]);
  expect(telemetry.listBoards(undefined)).toMatchObject([{ node: "b1", versions: [{ isBehind: true }] }]);
  expect(telemetry.listBoards("b2")).toEqual([]);
});

it.each(["CrashLoopBackOff", "ErrImagePull"])("finds the board on which a DaemonSet's pod has %s", async (reason) => {
  const { client, telemetry, soon, soonAt } = await startTelemetry();
  await createDaemonSet(client, {});
  await soon("daemonsets/web").toMatchObject({ versions: [{ boards: 1 }] });
  expect(telemetry.listBoards(undefined).flatMap((board) => board.versions)).not.toMatchObject([{ isFailing: true }]);
  const pod = await client.get(podResource, placeOf("web-1"));
  const containerStatuses = pod.spec.containers.map(({ name, image = "" }) => ({
    name,
    image,
    imageID: "",
    ready: false,
    restartCount: 5,
    state: { waiting: { reason } },
    lastState: {},
  }));
  await client.updateStatus(podResource, { ...pod, status: { phase: "Running", containerStatuses } });
  await soonAt("namespaces/default/pods/web-1").toMatchObject({ status: reason });
  const boards = telemetry.listBoards(undefined);
  expect(boards).toMatchObject([{ node: "b1", versions: [{ isFailing: true }] }]);
  expect(boards.flatMap((board) => listMarks({ ...board, status: undefined }))).toContain("troubled");
  await expect.poll(() => JSON.stringify(telemetry.overview(undefined))).toContain("default/web-1 on b1 ");
});

it("publishes the long topic of a large fleet's DaemonSet less often, and ends with its last state", async () => {
  const { client, published, soon } = await startTelemetry();
  await createDaemonSet(client, {});
  const addBoard = (number: number) => {
    const name = `${"a-long-name-".repeat(4)}${number}`;
    return client.create(nodeResource, { ...makeNode(name), metadata: { name } });
  };
  for (let number = 0; number < 80; number += 1) await addBoard(number);
  await soon("daemonsets/web").toMatchObject({ boards: { length: 81 } });
  published.length = 0;
  for (let number = 80; number < 100; number += 1) {
    await addBoard(number);
    await soon("daemonsets/web").toBeDefined();
  }
  await soon("daemonsets/web").toMatchObject({ boards: { length: 101 } });
  expect(published.filter((name) => name.endsWith("daemonsets/web")).length).toBeLessThan(7);
});

it("follows the ports that a board reports, and raises no alarm for a board that reports none", async () => {
  const { client, soon, soonAt, measure } = await startTelemetry();
  const uid = await createDaemonSet(client, { desiredNumberScheduled: 1, numberReady: 1 });
  await client.create(serviceResource, { ...makeService("web"), metadata: placeOf("web") });
  const report = (port: number) => measure({ ports: [{ uid, open: [{ port }], quietSeconds: 20 }] });
  const reason = "nothing listens at port 80; the program listens at 8080";
  const problem = "attention/port.default.daemonsets.web";
  report(8080);
  await soon("daemonsets/web").toMatchObject({ ready: 1, verdict: { state: "Down", reason } });
  await soonAt(problem).toMatchObject({ title: `default/web does not answer: ${reason}` });
  report(80);
  await soon("daemonsets/web").toMatchObject({ verdict: { state: "Running" } });
  await soonAt(problem).toEqual({});
  report(8080);
  await soon("daemonsets/web").toMatchObject({ verdict: { state: "Down" } });
  measure({ ports: [] });
  await soon("daemonsets/web").toMatchObject({ verdict: { state: "Running" } });
});

it("withdraws the address of a host port when the board leaves it to another program", async () => {
  const { client, soon } = await startTelemetry();
  await createDaemonSet(client, {});
  await client.create(deploymentResource, { ...makeDeployment("wiki"), metadata: placeOf("wiki") });
  const containers = [{ name: "main", image: "wiki", ports: [{ containerPort: 80, hostPort: 8200 }] }];
  const wanted = makePod("wiki-a-1", {
    spec: { nodeName: "b1", containers },
    status: { phase: "Running", conditions: readyConditions, hostIP: "192.168.1.11" },
  });
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "wiki-a", uid: "1", controller: true };
  const metadata = { ...placeOf("wiki-a-1"), labels: { "pod-template-hash": "a" }, ownerReferences: [owner] };
  const pod = await client.create(podResource, { ...wanted, metadata });
  await client.updateStatus(podResource, { ...pod, status: wanted.status });
  await soon("deployments/wiki").toMatchObject({ addresses: ["http://192.168.1.11:8200"] });
  const annotations = takenPortsReport.entry([{ port: 8200, protocol: "TCP", holder: "the program nginx" }]);
  await client.mergePatch(nodeResource, { name: "b1" }, { metadata: { annotations } });
  await soon("deployments/wiki").not.toHaveProperty("addresses");
  await soon("deployments/wiki").toMatchObject({ takenPorts: ["8200/TCP"] });
});

it("counts no ready pod on a board that a DaemonSet leaves out", async () => {
  const { client, soon } = await startTelemetry();
  await createDaemonSet(client, { desiredNumberScheduled: 0, numberReady: 0 });
  await soon("daemonsets/web").toMatchObject({ desired: 0, ready: 0, verdict: { state: "Running" } });
});

it("tells a workload again when its autoscaler changes, and when a CronJob runs next", async () => {
  const { client, soon } = await startTelemetry();
  await client.create(cronJobResource, { ...makeCronJob("tick"), metadata: placeOf("tick") });
  await soon("cronjobs/tick").toMatchObject({ schedule: { nextRun: expect.any(String) }, suspended: false });
  await client.create(deploymentResource, { ...makeDeployment("web"), metadata: placeOf("web") });
  await soon("deployments/web").toMatchObject({ desired: expect.any(Number) });
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  await client.create(
    autoscalerResource,
    parseOrRefuse(autoscalerResource, {
      apiVersion: "autoscaling/v2",
      kind: "HorizontalPodAutoscaler",
      metadata: placeOf("web"),
      spec: { scaleTargetRef, maxReplicas: 4 },
    }),
  );
  await soon("deployments/web").toMatchObject({ autoscaler: { min: 1, max: 4 } });
  await client.delete(autoscalerResource, placeOf("web"));
  await soon("deployments/web").not.toHaveProperty("autoscaler");
});

it("publishes a board's connection with each measurement, though the board sends it only when it changes", async () => {
  const { client, soonAt, measure } = await startTelemetry();
  await createDaemonSet(client, {});
  await soonAt("nodes/b1/status").toHaveProperty("state");
  const connection = { kind: "wifi", interface: "wlan0", network: "Barn", signalDbm: -60 };
  measure({ connection });
  measure({ metrics: { ...metrics, pods: 2 } });
  await soonAt("nodes/b1/metrics").toMatchObject({ pods: 2, connection });
  measure({ connection: { kind: "cable", interface: "eth0" } });
  await soonAt("nodes/b1/metrics").toHaveProperty("connection", { kind: "cable", interface: "eth0" });
});
