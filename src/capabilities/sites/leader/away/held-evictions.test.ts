/** Which pods stay on a site that is away, with a real leader at home (b1) in virtual time. */
import { afterEach, expect, it } from "vitest";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { isConnected, observerReport, readLostTime } from "../../contract/observers.ts";

let fleet: SmallFleet;
afterEach(() => fleet.stop());

const inBarn = { nodeSelector: { "bramble.io/site": "barn" } };
const tolerations = [
  { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: 10 },
];
const getNode = (name: string) => fleet.client.get(nodeResource, { name });
const listPods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
const listEvicted = async () =>
  (await listPods()).filter(isTerminating).map(({ metadata }) => metadata.labels?.["app"]);

/** Starts one pod for each entry of `apps` on the last board of the barn. */
async function start(barn: readonly string[], apps: Readonly<Record<string, object>>): Promise<void> {
  fleet = await SmallFleet.start(["b1", ...barn]);
  const countNodes = async () =>
    (await fleet.client.list(nodeResource)).items.filter(({ spec }) => spec.podCIDR).length;
  await fleet.until("all boards are there", async () => (await countNodes()) === barn.length + 1);
  const others = ["b1", ...barn.slice(0, -1)];
  for (const name of barn)
    await fleet.client.mergePatch(nodeResource, { name }, { metadata: { labels: inBarn.nodeSelector } });
  for (const name of others) await fleet.client.mergePatch(nodeResource, { name }, { spec: { unschedulable: true } });
  await fleet.pass(500);
  for (const [app, spec] of Object.entries(apps)) {
    const containers = [{ name: "main", image: "hello:1" }];
    const template = { metadata: { labels: { app } }, spec: { tolerations, containers, ...spec } };
    const metadata = { namespace: "default", name: app };
    const set = {
      apiVersion: "apps/v1",
      kind: "ReplicaSet",
      metadata,
      spec: { selector: { matchLabels: { app } }, template },
    };
    await fleet.client.create(replicaSetResource, replicaSetResource.schema.parse(set));
  }
  await fleet.until(
    "all pods run",
    async () => (await listPods()).filter(isPodReady).length === Object.keys(apps).length,
  );
  for (const name of others) await fleet.client.mergePatch(nodeResource, { name }, { spec: { unschedulable: null } });
  // Times on Nodes are whole seconds, and a loss must be later than the first connection.
  await fleet.pass(2_000);
}

async function lose(...names: readonly string[]): Promise<void> {
  for (const name of names) fleet.boards.get(name)?.cable.unplug();
  for (const name of names) await fleet.until(`${name} is lost`, async () => !isConnected(await getNode(name)));
}

async function bringBack(name: string): Promise<void> {
  fleet.boards.get(name)?.cable.plugInto(fleet.socket);
  await fleet.until(`${name} is back`, async () => isConnected(await getNode(name)));
}

it("keeps pods that are tied to the site while its boards leave and return one by one, under two leaders", async () => {
  await start(["b2", "b3", "b4"], { tied: inBarn, named: { nodeName: "b4" }, free: {} });
  await lose("b4");
  await fleet.pass(15_000);
  await lose("b2", "b3");
  await fleet.pass(20_000);
  expect(await listEvicted()).toEqual(["free"]);
  const { items: events } = await fleet.client.list(eventResource);
  expect(events.map(({ message }) => message)).toContain(
    "Not evicted, because no other board could run it: b4 is offline, and the pod may still be running",
  );

  await bringBack("b2");
  await bringBack("b3");
  await fleet.changeLeader();
  await fleet.pass(40_000);
  expect(await listEvicted()).toEqual(["free"]);
  // A board that does not follow its site is dead.
  await fleet.until("b4's pods are evicted", async () => (await listEvicted()).includes("tied"));
});

it("moves as many pods as there is room for, also while most boards are lost", async () => {
  await start(["b2", "b3"], { one: {}, two: {} });
  await fleet.client.mergePatchStatus(nodeResource, { name: "b1" }, { status: { allocatable: { pods: "1" } } });
  await lose("b2", "b3");
  await fleet.pass(40_000);
  expect(await listEvicted()).toHaveLength(1);
});

it("keeps the pod of a site of one board, also at its return, until a person gives the board up", async () => {
  await start(["b2"], { tied: inBarn });
  const [before] = await listPods();
  await lose("b2");
  await fleet.pass(20_000);
  await bringBack("b2");
  await fleet.pass(6_000);
  expect((await listPods()).map(({ metadata }) => metadata.uid)).toEqual([before?.metadata.uid]);
  await lose("b2");
  await fleet.pass(30_000);
  expect(await listEvicted()).toEqual([]);
  const taints = [
    ...((await getNode("b2")).spec.taints ?? []),
    { key: "node.kubernetes.io/out-of-service", effect: "NoSchedule" },
  ];
  await fleet.client.mergePatch(nodeResource, { name: "b2" }, { spec: { taints } });
  await fleet.until("the pod is gone", async () => (await listPods()).every(({ spec }) => spec.nodeName === undefined));
});

it("keeps a pinned pod only while a neighbour reaches its board", async () => {
  await start(["b2", "b3"], { pinned: { nodeSelector: { "kubernetes.io/hostname": "b3" } } });
  await lose("b3");
  const sighting = { board: "b3", lostTime: readLostTime(await getNode("b3")) ?? "" };
  const report = (isAlive: boolean) =>
    fleet.boards.get("b2")?.reportNode({}, observerReport.entry([{ ...sighting, isAlive }]));
  report(true);
  await fleet.pass(95_000);
  expect(await listEvicted()).toEqual([]);
  report(false);
  await fleet.pass(6_000);
  expect(await listEvicted()).toEqual(["pinned"]);
});
