/** The work for one board does not grow with the fleet. It is counted, not timed. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { Peers } from "./slice/peers.ts";

const names = Array.from({ length: 30 }, (_, at) => `b${at + 1}`);
const web = { namespace: "default", name: "web" };
let fleet: SmallFleet;

beforeEach(async () => {
  fleet = await SmallFleet.start(names);
  const areAcquainted = () =>
    fleet.boards.values().every(({ slice }) => names.every((name) => slice.has(`Node /${name}`)));
  await fleet.until("the boards know each other", areAcquainted);
  await fleet.pass(500);
});

afterEach(async () => {
  vi.restoreAllMocks();
  await fleet.stop();
});

async function runPod(name: string): Promise<void> {
  const metadata = { namespace: "default", name };
  await fleet.client.create(podResource, { ...makePod(name, { spec: { nodeName: "b2" } }), metadata });
  await fleet.until("it is ready", async () => isPodReady(await fleet.client.get(podResource, metadata)));
}

it("a pod and its reports cost one message of the slice, no look at other boards, and no read", async () => {
  // It brings a ConfigMap, which precedes the Nodes in the digest.
  await runPod("first");
  const looks = vi.spyOn(Peers.prototype, "inventoryAround");
  const reads = vi.spyOn(fleet.client, "find");
  const sent = vi.spyOn(fleet.socket, "send");
  await runPod("second");
  expect(looks).not.toHaveBeenCalled();
  expect(reads.mock.calls.filter(([resource]) => resource.kind === "Pod")).toEqual([]);
  expect(sent.mock.calls.filter(([, kind]) => kind === "slice").map(([board]) => board)).toEqual(["b2"]);
});

it("a new board reaches all others in one round, and does not slow down a pod meanwhile", async () => {
  const changes = vi.spyOn(Peers.prototype, "diffTo");
  const node = makeNode("new", { spec: { podCIDR: "10.42.200.0/24" } });
  await fleet.client.create(nodeResource, { ...node, metadata: { name: "new" } });
  await fleet.client.create(podResource, { ...makePod("web", { spec: { nodeName: "b2" } }), metadata: web });
  const slice = () => fleet.boards.get("b2")?.slice;
  await fleet.until("the pod is on its board", () => slice()?.has("Pod default/web") === true);
  expect(changes).not.toHaveBeenCalled();
  await fleet.until("the new board is known", () => slice()?.has("Node /new") === true);
  await fleet.pass(500);
  expect(changes).toHaveBeenCalledTimes(names.length);
  expect(new Set(changes.mock.results.map(({ value }) => value)).size).toBe(1);
});
