import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { releaseTrustResource } from "#capabilities/upgrades/contract/release-trust.ts";
import { keyChange, ownerKey } from "#test/integration/upgrade/simulated-fleet.ts";
import type { SimulatedBoard } from "#test/support/boards/simulated-board.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const place = { namespace: "default", name: "till" };
let fleet: SmallFleet;
let board: SimulatedBoard;
let held: readonly string[];

const keys = () => [...board.slice.keys()].sort();
const changes = () => fleet.socket.sent.filter((line) => line.startsWith('b2 slice {"type":"change"')).length;

/** While b2 is away with its pod, the fleet deletes that, trusts a key, and becomes too new for b2. */
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  board = fleet.boards.get("b2") ?? expect.unreachable();
  const { client, test } = fleet;
  await fleet.until("b2 has a Node", () => board.slice.has("Node /b2"));
  await test.send("POST", "/api/v1/namespaces/default/secrets", { metadata: place, stringData: { a: "b" } });
  const containers = [{ name: "till", image: "till:1", envFrom: [{ secretRef: { name: "till" } }] }];
  await test.send("POST", "/api/v1/namespaces/default/pods", { metadata: place, spec: { nodeName: "b2", containers } });
  await fleet.until("the pod runs", () => board.started.length === 1 && board.slice.has("Secret default/till"));
  await fleet.pass(500);
  board.cable.unplug();
  held = keys();
  await client.delete(podResource, place, { gracePeriodSeconds: 0 });
  await client.delete(secretResource, place, {});
  const trust = { metadata: { name: "fleet" }, spec: { changes: [keyChange(1, ownerKey)] } };
  await client.create(
    releaseTrustResource,
    releaseTrustResource.schema.parse({ apiVersion: "bramble.io/v1", kind: "ReleaseTrust", ...trust }),
  );
  await fleet.pass(100);
  board.version = "v1.34.0+bramble.0.8.0";
  fleet.socket.sent.length = 0;
});
afterEach(() => fleet.stop());

it("keeps its pod and the pod's Secret, gets only the keys, and is then left in peace", async () => {
  board.cable.plugInto(fleet.socket);
  await fleet.pass(2_000);
  expect(keys()).toEqual([...held, "ReleaseTrust /fleet"].sort());
  expect(
    fleet.socket.sent.map((line) => /^b2 (\w+) \{"type":"(\w+)"/.exec(line)?.slice(1).join(" ")).filter(Boolean),
  ).toEqual(["slice current", "slice change", "slice current"]);
});

it("gets a change again that it has missed", async () => {
  const deliver = board.cable.deliver.bind(board.cable);
  board.cable.deliver = (kind, payload) => {
    const isFirstChange = changes() === 1 && new TextDecoder().decode(payload).includes('"change"');
    deliver(kind, isFirstChange ? new TextEncoder().encode("{") : payload);
  };
  board.cable.plugInto(fleet.socket);
  await fleet.until("it has the keys", () => board.slice.has("ReleaseTrust /fleet"));
});

it("is not sent the same objects without end", async () => {
  for (let count = 0; count < 2; count += 1) {
    board.cable.unplug();
    board.cable.plugInto(fleet.socket);
    await fleet.pass(2_000);
  }
  expect(changes()).toBe(3);
});

it("can report its upgrade, but nothing else", async () => {
  board.cable.plugInto(fleet.socket);
  board.reportNode({}, { "bramble.io/upgrade": "{}", "bramble.io/lan": "10.0.0.0/8" });
  const annotations = async () => (await fleet.client.get(nodeResource, { name: "b2" })).metadata.annotations ?? {};
  await fleet.until("the report is stored", async () => "bramble.io/upgrade" in (await annotations()));
  expect(await annotations()).not.toHaveProperty(["bramble.io/lan"]);
});

it("gets its real slice once it has been upgraded", async () => {
  board.cable.plugInto(fleet.socket);
  await fleet.pass(1_000);
  board.cable.unplug();
  board.version = "v1.34.0+bramble.0.9.0";
  board.cable.plugInto(fleet.socket);
  await fleet.until("the deleted pod is gone", () => !board.slice.has("Pod default/till"));
});
