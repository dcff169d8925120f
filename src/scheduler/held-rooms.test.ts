import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const memory = { resources: { requests: { memory: "600Mi" } } };
const hostPort = (port: number) => ({ ports: [{ containerPort: port, hostPort: port }] });
const camera = { resources: { limits: { "example.com/camera": "1" } } };
const pods = "/api/v1/namespaces/default/pods";
const pathOf = (kind: string) => `/apis/apps/v1/namespaces/default/${kind.toLowerCase()}s`;

let fleet: SmallFleet;
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1"]);
  await fleet.pass(500);
});
afterEach(() => fleet.stop());

async function create(path: string, object: object): Promise<void> {
  expect((await fleet.test.send("POST", path, object)).status).toBe(201);
}

async function patch(path: string, body: object): Promise<void> {
  const reply = await fleet.test.send("PATCH", path, body, "application/merge-patch+json");
  expect(reply.status).toBe(200);
}

async function podOf(app: string): Promise<Pod | undefined> {
  const { items } = await fleet.client.list(podResource);
  return items.find((pod) => pod.metadata.labels?.["app"] === app && isPodActive(pod));
}

const boardOf = async (app: string) => (await podOf(app))?.spec.nodeName;
const runs = (app: string) => fleet.until(`${app} runs`, async () => (await podOf(app))?.status.phase === "Running");
const whyWaits = async (app: string) => findCondition((await podOf(app))?.status.conditions, "PodScheduled")?.message;
const containersWith = (container: object) => [{ name: "main", image: "hello:1", ...container }];

async function startWorkload(kind: string, name: string, container: object, more: object = {}): Promise<void> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: containersWith(container) } };
  const spec = { selector: { matchLabels: labels }, template, ...more };
  await create(pathOf(kind), { apiVersion: "apps/v1", kind, metadata: { name }, spec });
  await runs(name);
}

function change(kind: string, name: string, container: object): Promise<void> {
  const containers = containersWith({ ...container, env: [{ name: "VERSION", value: "2" }] });
  return patch(`${pathOf(kind)}/${name}`, { spec: { template: { spec: { containers } } } });
}

async function createRival(container: object, spec: object = {}): Promise<void> {
  const metadata = { name: "rival", labels: { app: "rival" } };
  await create(pods, {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { containers: containersWith(container), ...spec },
  });
  await fleet.pass(200);
}

async function expectSuccessorInPlace(app: string, old: Pod | undefined): Promise<void> {
  await fleet.until("a pod has taken the room", async () => {
    const pod = await podOf(app);
    const isReplaced = pod?.spec.nodeName !== undefined && pod.metadata.uid !== old?.metadata.uid;
    return isReplaced || (await boardOf("rival")) !== undefined;
  });
  expect([await boardOf(app), await boardOf("rival")]).toEqual(["b1", undefined]);
}

/** Ends the pod while a quota refuses its successor. */
async function endWithoutSuccessor(app: string): Promise<void> {
  const quota = { metadata: { name: "none" }, spec: { hard: { pods: "0" } } };
  await create("/api/v1/namespaces/default/resourcequotas", { apiVersion: "v1", kind: "ResourceQuota", ...quota });
  await fleet.pass(200);
  await fleet.test.send("DELETE", `${pods}/${(await podOf(app))?.metadata.name}`);
  await fleet.pass(1_000);
}

it.each([
  ["DaemonSet", "memory", memory, {}],
  ["DaemonSet", "processor", { resources: { requests: { cpu: "3" } } }, {}],
  ["DaemonSet", "host port", hostPort(80), {}],
  ["DaemonSet", "device", camera, {}],
  ["StatefulSet", "memory", memory, { serviceName: "till" }],
  ["Deployment", "memory", memory, { strategy: { type: "Recreate" } }],
])("keeps a %s's %s through an update", async (kind, _, container, more) => {
  await fleet.client.mergePatchStatus(nodeResource, { name: "b1" }, { status: { capacity: camera.resources.limits } });
  await startWorkload(kind, "till", container, more);
  await createRival(container);
  const old = await podOf("till");
  await change(kind, "till", container);
  await expectSuccessorInPlace("till", old);
});

it("keeps a board's last place for a pod", async () => {
  await fleet.client.mergePatchStatus(nodeResource, { name: "b1" }, { status: { allocatable: { pods: "1" } } });
  await startWorkload("DaemonSet", "till", {});
  await createRival({});
  const old = await podOf("till");
  await change("DaemonSet", "till", {});
  await expectSuccessorInPlace("till", old);
});

it("keeps the room of a pod that fails again and again, also under a new leader", async () => {
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory);
  for (let failures = 1; failures <= 6; failures += 1) {
    const old = await podOf("till");
    fleet.boards.get("b1")?.endPod(old?.metadata.name ?? "", 1);
    await fleet.until("it has failed", async () => (await podOf("till"))?.metadata.uid !== old?.metadata.uid);
    if (failures === 6) await fleet.changeLeader();
    await expectSuccessorInPlace("till", old);
    await runs("till");
  }
});

it("gives the successor the first try when the leader changes after the old pod has gone", async () => {
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory);
  await endWithoutSuccessor("till");
  await fleet.changeLeader();
  await fleet.pass(1_000);
  await fleet.test.send("DELETE", "/api/v1/namespaces/default/resourcequotas/none");
  await expectSuccessorInPlace("till", undefined);
});

it("keeps the room for the version that worked, if the next one does not fit", async () => {
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory);
  await change("DaemonSet", "till", { resources: { requests: { memory: "2Gi" } } });
  await fleet.test.send("DELETE", `${pods}/${(await podOf("till"))?.metadata.name}`);
  await fleet.pass(5_000);
  await expectSuccessorInPlace("till", undefined);
  expect((await podOf("till"))?.spec.containers).toMatchObject([memory]);
});

it.each([
  ["is deleted", () => fleet.test.send("DELETE", `${pathOf("DaemonSet")}/till`)],
  [
    "leaves the board",
    () => patch(`${pathOf("DaemonSet")}/till`, { spec: { template: { spec: { nodeSelector: { role: "till" } } } } }),
  ],
])("releases the room at once when the DaemonSet %s", async (_, act) => {
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory);
  await endWithoutSuccessor("till");
  expect(await boardOf("rival")).toBeUndefined();
  await act();
  await fleet.pass(500);
  expect(await boardOf("rival")).toBe("b1");
});

it.each([
  ["Deployment", {}],
  ["StatefulSet", { serviceName: "till" }],
])("holds no room for a %s that is scaled down", async (kind, more) => {
  await startWorkload(kind, "till", memory, more);
  await createRival(memory);
  await patch(`${pathOf(kind)}/till`, { spec: { replicas: 0 } });
  await fleet.pass(1_000);
  expect(await boardOf("rival")).toBe("b1");
});

it("releases the room after a minute in which no successor could be created", async () => {
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory);
  await endWithoutSuccessor("till");
  await fleet.pass(50_000);
  expect(await boardOf("rival")).toBeUndefined();
  await runs("rival");
});

it("releases the room of a successor that waits for ever, also under a new leader", async () => {
  await startWorkload("StatefulSet", "till", memory, { serviceName: "till" });
  await createRival(memory);
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "missing" } }];
  await patch(`${pathOf("StatefulSet")}/till`, { spec: { template: { spec: { volumes } } } });
  await fleet.test.send("DELETE", `${pods}/${(await podOf("till"))?.metadata.name}`);
  await fleet.pass(2_000);
  expect(await whyWaits("rival")).toContain("reserved for its successor");
  await fleet.changeLeader();
  await fleet.pass(19 * 60_000);
  expect(await boardOf("rival")).toBeUndefined();
  await fleet.pass(2 * 60_000);
  expect(await boardOf("rival")).toBe("b1");
});

it("lets a more important pod take the room", async () => {
  const priorityClass = { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name: "vip" } };
  await create("/apis/scheduling.k8s.io/v1/priorityclasses", { ...priorityClass, value: 1000 });
  await startWorkload("DaemonSet", "till", memory);
  await createRival(memory, { priorityClassName: "vip" });
  await fleet.pass(1_000);
  expect([await boardOf("till"), await boardOf("rival")]).toEqual([undefined, "b1"]);
});

it("lets two DaemonSets swap their ports", async () => {
  await startWorkload("DaemonSet", "one", hostPort(80));
  await startWorkload("DaemonSet", "two", hostPort(81));
  await Promise.all([change("DaemonSet", "one", hostPort(81)), change("DaemonSet", "two", hostPort(80))]);
  await fleet.pass(2_000);
  const placed = [await podOf("one"), await podOf("two")];
  expect(placed.map((pod) => `${pod?.spec.nodeName}:${pod?.spec.containers[0]?.ports?.[0]?.hostPort}`)).toEqual([
    "b1:81",
    "b1:80",
  ]);
});
