/** What a voter sends to one board, with the real API and controllers. It is counted, not timed. */
import { afterEach, describe, expect, it } from "vitest";
import { siteLabel } from "#api/board-labels.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { packPayload } from "#platform/mqtt/packed-payload.ts";
import { sliceMessageSchema } from "#protocol/board-link.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { makeDaemonSet, makePod, makePolicy, makeService } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };
let fleet: SmallFleet;
afterEach(() => fleet.stop());

/** Starts a fleet whose boards all run `web`, behind a Service. */
async function startFleet(count: number, serviceSpec: object = {}, annotations = {}): Promise<void> {
  fleet = await SmallFleet.start(Array.from({ length: count }, (_, at) => `b${at + 1}`));
  const updateStrategy = { rollingUpdate: { maxUnavailable: "25%" } };
  await fleet.client.create(daemonSetResource, {
    ...makeDaemonSet("web", { spec: { updateStrategy } }),
    metadata: web,
  });
  const service = makeService("web", { spec: { clusterIP: "", ...serviceSpec } });
  await fleet.client.create(serviceResource, { ...service, metadata: { ...web, annotations } });
  await finishRollout(1);
}

async function finishRollout(generation: number): Promise<void> {
  await fleet.until("the rollout has ended", async () => {
    const { status } = await fleet.client.get(daemonSetResource, web);
    const counts = [status.updatedNumberScheduled, status.numberReady];
    return status.observedGeneration === generation && counts.every((count) => count === fleet.boards.size);
  });
  await fleet.pass(5_000);
}

async function rollOut(): Promise<void> {
  fleet.socket.sent.length = 0;
  const template = { metadata: { annotations: { version: "2" } } };
  await fleet.client.mergePatch(daemonSetResource, web, { spec: { template } });
  await finishRollout(2);
}

function sentTo(board: string, kind: "fleet" | "slice"): readonly string[] {
  const prefix = `${board} ${kind} `;
  return fleet.socket.sent.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
}

function heldBy(board: string, prefix: string): readonly string[] {
  return Array.from(fleet.boards.get(board)?.fleet.keys() ?? []).filter((key) => key.startsWith(prefix));
}

/** The addresses of the endpoints of `web` that a board has. */
function addressesOn(board: string): readonly string[] {
  const slices = heldBy(board, "EndpointSlice default/web").map((key) => fleet.boards.get(board)?.fleet.get(key));
  return slices.flatMap((slice) => endpointSliceResource.schema.parse(slice).endpoints.flatMap((one) => one.addresses));
}

it.each([
  { count: 8, messagesMax: 12, bytesMax: 1_500 },
  { count: 48, messagesMax: 12, bytesMax: 2_000 },
])("a rollout behind a Service keeps its budget on a board among $count", async ({ count, messagesMax, bytesMax }) => {
  await startFleet(count);
  await rollOut();
  const messages = sentTo("b5", "fleet").map((text) => packPayload("fleet", Buffer.from(text)).length);
  expect(messages.length).toBeLessThanOrEqual(messagesMax);
  expect(messages.reduce((sum, bytes) => sum + bytes)).toBeLessThanOrEqual(bytesMax);
  // The announcement, the old pod's deletion and removal, and the new pod.
  expect(sentTo("b5", "slice").length).toBeLessThanOrEqual(4);
  const { items: pods } = await fleet.client.list(podResource);
  expect(addressesOn("b5")).toEqual(pods.map(({ status }) => status.podIP).sort());
});

describe("a Service with `internalTrafficPolicy: Local`", () => {
  it("costs a board nothing in a rollout, and brings its endpoints while an Ingress or its policy needs them", async () => {
    await startFleet(5, { internalTrafficPolicy: "Local" });
    await rollOut();
    expect(sentTo("b2", "fleet")).toEqual([]);
    await fleet.client.create(ingressResource, anIngress("site", { rules: [aRule("a.example.org", "web")] }));
    await fleet.until("the proxy knows all pods", () => addressesOn("b2").length === 5);
    await fleet.client.delete(ingressResource, { namespace: "default", name: "site" });
    await fleet.until("the board has forgotten them", () => addressesOn("b2").length === 0);
    await fleet.client.mergePatch(serviceResource, web, { spec: { internalTrafficPolicy: "Cluster" } });
    await fleet.until("the Service leads to all pods", () => addressesOn("b2").length === 5);
  });

  it("costs nothing either as the address of a global Compose service", async () => {
    await startFleet(3, { internalTrafficPolicy: "Local" }, { "bramble.io/all-ports": "1/1" });
    await rollOut();
    expect(sentTo("b2", "fleet")).toEqual([]);
  });

  it.each([{ type: "NodePort" }, { clusterIP: "None" }, { externalIPs: ["192.0.2.7"] }])(
    "brings all its endpoints if it also has %o",
    async (spec) => {
      await startFleet(2, { internalTrafficPolicy: "Local", ...spec });
      expect(addressesOn("b2")).toHaveLength(2);
    },
  );
});

it("the peers of a policy go to the boards of its pods, and to no other", async () => {
  await startFleet(4);
  const from = [{ podSelector: { matchLabels: { app: "web" } } }];
  const policy = makePolicy("db", { podSelector: { matchLabels: { app: "db" } }, ingress: [{ from }] });
  await fleet.client.create(networkPolicyResource, { ...policy, metadata: { namespace: "default", name: "db" } });
  await fleet.pass(1_000);
  const metadata = { namespace: "default", name: "db", labels: { app: "db" } };
  await fleet.client.create(podResource, { ...makePod("db", { spec: { nodeName: "b2" } }), metadata });
  await fleet.until("the board has the pod", () => fleet.boards.get("b2")?.slice.has("Pod default/db") === true);
  expect(heldBy("b2", "PolicyPeer")).toHaveLength(4);
  await rollOut();
  expect(heldBy("b2", "PolicyPeer")).toHaveLength(4);
  expect(sentTo("b3", "fleet").filter((text) => text.includes("PolicyPeer"))).toEqual([]);
});

it("a board that returns gets the Nodes that have changed, and few others", async () => {
  await startFleet(48);
  const board = fleet.boards.get("b5");
  board?.cable.unplug();
  await fleet.client.mergePatch(nodeResource, { name: "b7" }, { metadata: { labels: { [siteLabel]: "shed" } } });
  fleet.boards.get("b8")?.cable.unplug();
  await fleet.client.delete(nodeResource, { name: "b8" });
  await fleet.pass(500);
  fleet.socket.sent.length = 0;
  board?.cable.plugInto(fleet.socket);
  await fleet.pass(1_000);
  const messages = sentTo("b5", "slice").map((text) => sliceMessageSchema.parse(JSON.parse(text)));
  const wholes = messages.filter((message) => message.type === "whole");
  expect(wholes).toHaveLength(1);
  expect(wholes[0]?.objects.filter(({ kind }) => kind === "Node").length).toBeLessThanOrEqual(6);
  expect(Array.from(board?.slice.values() ?? []).filter(({ kind }) => kind === "Node")).toHaveLength(47);
  expect(board?.slice.get("Node /b7")?.metadata["labels"]).toEqual({ [siteLabel]: "shed" });
});
