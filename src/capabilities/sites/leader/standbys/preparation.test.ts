/** Choosing and preparing standbys, with the real API, controllers and slices. */
import { afterEach, expect, it } from "vitest";
import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { standbyHoldings } from "#capabilities/theft/contract/holdings/standby-holdings.ts";
import { lostBoardNoteName, readLostBoardNote } from "#capabilities/theft/contract/lost-board-note.ts";
import { StandbyFleet, web } from "#test/support/capabilities/sites/leader/standbys/standby-fleet.ts";
import { standbyAnnotation } from "../../contract/standby-annotation.ts";

let fleet: StandbyFleet;
afterEach(() => fleet.small.stop());

async function start(boards: readonly string[], podSpec?: object): Promise<void> {
  fleet = await StandbyFleet.start(boards);
  await fleet.create(podSpec);
}

const patchNode = (name: string | undefined, patch: object) =>
  fleet.small.client.mergePatch(nodeResource, { name: name ?? "" }, patch);
const annotate = (value: string | null) =>
  fleet.small.client.mergePatch(fleet.resource, web, { metadata: { annotations: { [standbyAnnotation]: value } } });
const listBoardsWith = (key: string) =>
  Array.from(fleet.small.boards).flatMap(([name, board]) => (board.slice.has(key) ? name : []));

it("gives a metered standby the Services of the pod's namespace at once", async () => {
  await start(["b1"]);
  await fleet.until("the pod has a board", async () => (await fleet.pods())[0]?.spec.nodeName === "b1");
  const standby = fleet.small.addBoard("b2", { isMetered: true });
  await fleet.pass(1000);
  await patchNode("b2", { metadata: { labels: { "bramble.io/site": "barn" } } });
  await fleet.reaches("Ready");
  const service = { metadata: { name: "database" }, spec: { ports: [{ port: 5432 }] } };
  await fleet.small.test.send("POST", "/api/v1/namespaces/default/services", service);
  await fleet.pass(1000);
  expect(standby.fleet.has("Service default/database")).toBe(true);
});

it("sends the order to the site, and the pod and its changing Secret only to the standby; then it writes nothing", async () => {
  await start(["b1", "b2", "b3"]);
  const { metadata, spec } = await fleet.reaches("Ready");
  const both = [spec.holder, spec.standby].sort();
  expect(listBoardsWith(`Standby default/${metadata.name}`)).toEqual(["b1", "b2", "b3"]);
  expect(listBoardsWith(`Pod default/${metadata.name}`)).toEqual(both);
  expect(listBoardsWith("Secret default/key")).toEqual(both);

  const { client } = fleet.small;
  await client.mergePatch(secretResource, { ...web, name: "key" }, { stringData: { key: "second" } });
  await fleet.pass(2000);
  expect(fleet.board(spec.standby).slice.get("Secret default/key")?.["data"]).toEqual({ key: btoa("second") });

  const readRevision = async () => (await client.list(podResource)).resourceVersion;
  const revision = await readRevision();
  await fleet.small.changeLeader();
  await fleet.pass(70_000);
  expect(await readRevision()).toBe(revision);
});

it("adds and removes a standby without a new pod, and never uses an epoch twice", async () => {
  await start(["b1", "b2"]);
  const first = await fleet.reaches("Ready");
  fleet.unplug([first.spec.standby]);
  await annotate(null);
  await fleet.pass(5000);
  expect(await fleet.orders()).toMatchObject([{ spec: { withdrawn: true } }]);
  fleet.plug([first.spec.standby]);
  await fleet.until("the order is gone", async () => (await fleet.orders()).length === 0);
  await fleet.pass(500);
  expect(await fleet.condition()).toBeUndefined();
  expect(listBoardsWith("Secret default/key")).toEqual([first.spec.holder]);
  await annotate("1");
  const second = await fleet.reaches("Ready");
  expect(second.spec.podUid).toBe(first.spec.podUid);
  expect(second.spec.epoch).toBeGreaterThan(first.spec.epoch + 1);
});

it("keeps the standby's capacity free of other pods, but not of the workload's own rollout", async () => {
  await start(["b1", "b2"], { nodeSelector: { cows: "y" } });
  const { spec } = await fleet.reaches("Ready");
  const containers = [{ name: "main", image: "v1", resources: { requests: { memory: "600Mi" } } }];
  const other = { metadata: { name: "other" }, spec: { nodeSelector: { cows: "y" }, containers } };
  const { test, client } = fleet.small;
  await test.send("POST", "/api/v1/namespaces/default/pods", other);
  await fleet.pass(1000);
  const { status } = await client.get(podResource, { ...web, name: "other" });
  expect(status.conditions?.[0]?.message).toContain("1 node(s) had their capacity reserved for a standby");
  await client.delete(podResource, { ...web, name: "other" });

  await client.mergePatch(fleet.resource, web, { spec: { template: { metadata: { annotations: { again: "y" } } } } });
  await fleet.until("the boards have changed their roles", async () => {
    const orders = await fleet.orders();
    return orders.length === 1 && orders[0]?.spec.standby === spec.holder && orders[0].status.ready === true;
  });
});

it("leaves the capacity of a pod that ends to its replacement", async () => {
  fleet = await StandbyFleet.start(["b1", "b2"]);
  const { test, client } = fleet.small;
  const containers = [{ name: "main", image: "v1", resources: { requests: { memory: "600Mi" } } }];
  const createOther = (name: string) =>
    test.send("POST", "/api/v1/namespaces/default/pods", {
      metadata: { name },
      spec: { nodeSelector: { cows: "y" }, containers },
    });
  await createOther("first");
  await fleet.pass(1000);
  await fleet.create();
  await fleet.reaches("NoBoardFits");
  await client.delete(podResource, { ...web, name: "first" });
  await fleet.until("the first pod is gone", async () => (await fleet.pods()).length === 1);
  await fleet.pass(3000);
  await createOther("second");
  await fleet.until("the second pod is bound", async () => (await fleet.pods()).every(({ spec }) => spec.nodeName));
  await client.delete(podResource, { ...web, name: "second" });
  await fleet.reaches("Ready");
});

it("moves the role away from a cordoned board, and explains when no board is left", async () => {
  await start(["b1", "b2", "b3"]);
  const { spec } = await fleet.reaches("Ready");
  const third = spec.deciders.find((board) => board !== spec.holder && board !== spec.standby);
  await patchNode(spec.standby, { spec: { unschedulable: true } });
  await fleet.until("the third board stands by", async () => (await fleet.orders())[0]?.spec.standby === third);
  await patchNode(third, { spec: { unschedulable: true } });
  await fleet.reaches("NoBoardFits");
  expect((await fleet.condition())?.message).toContain("2 node(s) were unschedulable");
});

it("shows the standby's own problem as one line of text", async () => {
  await start(["b1", "b2"]);
  const { metadata, spec } = await fleet.reaches("Ready");
  const problem = { reason: "ImageMissing", message: `no\u001b[2Jimage\n${"x".repeat(5000)}` };
  fleet.amendments.set(spec.standby ?? "", (entry) => ({ ...entry, problem }));
  await fleet.reaches("ImageMissing");
  const { status, message = "" } = (await fleet.condition()) ?? {};
  expect(status).toBe("False");
  expect(message).toContain(`pod ${metadata.name}: on ${spec.standby}: no [2Jimage x`);
  expect(message.length).toBeLessThan(400);
});

it.each([
  ["NoOtherBoard", ["b1"], {}],
  ["PinnedToBoard", ["b1", "b2"], { nodeName: "b1" }],
])("gives the reason %s", async (reason, boards, podSpec) => {
  await start(boards, podSpec);
  expect((await fleet.reaches(reason)).spec.standby).toBeUndefined();
});

it("lists the Secrets of a stolen standby, also after it has lost its role", async () => {
  await start(["b1", "b2", "b3"]);
  const { standby: name = "" } = (await fleet.reaches("Ready")).spec;
  const { client } = fleet.small;
  const list = async <T extends ApiObject>(resource: Resource<T>) => (await client.list(resource)).items;
  const secret = expect.objectContaining({ id: "secret/default/key" });
  expect(await standbyHoldings.find({ name, node: undefined, holdings: [], list })).toContainEqual(secret);
  expect(await standbyHoldings.find({ name: "b9", node: undefined, holdings: [], list })).toEqual([]);
  fleet.unplug([name]);
  await fleet.reaches("TooFewBoards");
  expect(readLostBoardNote(await client.get(configMapResource, lostBoardNoteName(name)))).toContainEqual(secret);
});
