import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeDaemonSet } from "#test/support/client/objects.ts";

const serviceCount = 50;

describe("a fleet of three boards with Services", () => {
  let fleet: SmallFleet;
  // One for all tests, as fifty Services take their time; only the last test changes it.
  beforeAll(async () => {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    const { metadata: _, ...set } = makeDaemonSet("hello");
    await fleet.client.create(daemonSetResource, { ...set, metadata: { name: "hello", namespace: "default" } });
    for (let at = 0; at < serviceCount; at += 1) {
      const service = serviceResource.schema.parse({
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: `s${at}`, namespace: "default" },
        spec: { selector: set.spec.selector.matchLabels, ports: [{ port: 80 }] },
      });
      await fleet.client.create(serviceResource, service);
    }
    await fleet.until("all boards know all endpoints", () =>
      Array.from(fleet.boards.values()).every(
        (board) => Array.from(board.fleet.values()).filter(hasThreeReady).length === serviceCount,
      ),
    );
    await fleet.pass(1000);
  }, 60_000);
  afterAll(() => fleet.stop());

  const writes = () => Array.from(fleet.boards.values(), ({ store }) => store.writes);

  it("writes and sends nothing while nothing happens", async () => {
    await fleet.pass(10_000);
    const before = { transactions: fleet.test.store.transactions, sent: fleet.socket.sent.length, writes: writes() };
    await fleet.pass(60_000);
    const after = { transactions: fleet.test.store.transactions, sent: fleet.socket.sent.length, writes: writes() };
    expect(after).toEqual(before);
  });

  it("changes no endpoint while bramble alone ends on a board and starts again", async () => {
    const endpoints = async () =>
      (await fleet.client.list(endpointSliceResource)).items.map(({ metadata }) => metadata);
    const isReady = async () =>
      isConditionTrue((await fleet.client.find(nodeResource, { name: "b3" }))?.status.conditions, "Ready");
    const before = await endpoints();
    const board = fleet.boards.get("b3");
    board?.cable.unplug();
    await fleet.until("the board is missed", async () => !(await isReady()));
    await fleet.pass(10_000);
    board?.cable.plugInto(fleet.socket);
    await fleet.until("the board is back", isReady);
    await fleet.pass(1_000);
    expect(await endpoints()).toEqual(before);
  });

  it("writes to no board's disk when an endpoint changes on another", async () => {
    const before = writes().slice(0, 2);
    const node = await fleet.client.get(nodeResource, { name: "b3" });
    const taints = [{ key: "example.com/closed", effect: "NoExecute" as const }];
    await fleet.client.update(nodeResource, { ...node, spec: { ...node.spec, taints } });
    await fleet.until("the others know that b3's endpoints are not ready", () =>
      ["b1", "b2"].every((name) => !Array.from(fleet.boards.get(name)?.fleet.values() ?? []).some(hasThreeReady)),
    );
    expect(writes().slice(0, 2)).toEqual(before);
  });
});

function hasThreeReady(object: object): boolean {
  const { data } = endpointSliceResource.schema.safeParse(object);
  return data?.endpoints.filter(({ conditions }) => conditions.ready === true).length === 3;
}
