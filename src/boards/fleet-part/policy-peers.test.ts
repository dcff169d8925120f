import { afterEach, beforeEach, expect, it } from "vitest";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { ingressSlices } from "#capabilities/ingress/leader/ingress-slices.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { policyPeerKind } from "#protocol/policy-peer.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { wholeView } from "#test/support/boards/fleet-wires.ts";
import { makeNode, makePod, makePolicy } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { FleetStream } from "./fleet-stream.ts";
import { feedFromInformers } from "./informed-stream.ts";

let test: TestApi;
let client: ApiClient;
const ending = new AbortController();
beforeEach(async () => {
  test = await TestApi.open();
  client = new ApiClient(test.api.asTransport(administrator));
});
afterEach(async () => {
  ending.abort(new Error("the test is over"));
  await test.store.close();
});

/** The spec of each entry, by the pod's name. */
function peersIn(stream: FleetStream): Readonly<Record<string, unknown>> {
  const messages = stream.changesAfter({ sequence: 0, checkedSequence: 0, view: wholeView }, wholeView);
  const objects = messages.flatMap((message) => (message.type === "change" ? message.upserts : []));
  const peers = objects.filter(({ kind }) => kind === policyPeerKind);
  return Object.fromEntries(peers.map(({ metadata, spec }) => [metadata.name, spec]));
}

it("names the pods that policies name, and none without policies", async () => {
  const voters = ["e1", "e2"].map((epoch) => {
    const informers = new SharedInformers(client, { clock: test.clock, random: seededRandom(1), log: silentLogger });
    const stream = new FleetStream(epoch);
    const hooks = [ingressSlices({ informers, touchAll() {} })];
    feedFromInformers(stream, informers, hooks, () => {});
    void informers.run(ending.signal);
    return stream;
  });
  const [stream] = voters;
  if (stream === undefined) throw new Error("there are two");
  const ports = [{ name: "http", containerPort: 8080 }];
  for (const [app, address] of Object.entries({ web: "10.42.1.2", db: "10.42.2.3" })) {
    const { metadata, ...pod } = makePod(app, {
      spec: { nodeName: "b1", containers: [{ name: "c", image: "i", ports }] },
    });
    const place = { name: app, namespace: "default" };
    await client.create(podResource, { ...pod, metadata: { ...place, labels: { app } } });
    await client.mergePatchStatus(podResource, place, { status: { podIP: address } });
  }
  const { metadata: _, ...policy } = makePolicy("p", {
    ingress: [
      {
        from: [{ podSelector: { matchLabels: { app: "web" } } }, { namespaceSelector: { matchLabels: { team: "a" } } }],
      },
    ],
  });
  expect(peersIn(stream)).toEqual({});
  const place = { name: "p", namespace: "default" };
  await client.create(networkPolicyResource, { ...policy, metadata: place });
  await eventually("web is a peer", () => Object.keys(peersIn(stream)).length === 1);
  expect(peersIn(stream)).toEqual({
    web: { node: "b1", address: "10.42.1.2", groups: [expect.stringMatching(/^default\./)], ports: {} },
  });

  await client.mergePatch(namespaceResource, { name: "default" }, { metadata: { labels: { team: "a" } } });
  await eventually("both are", () => Object.keys(peersIn(stream)).length === 2);
  const egress = { policyTypes: ["Ingress", "Egress"], egress: [{ ports: [{ port: "http" }] }] };
  await client.mergePatch(networkPolicyResource, place, { spec: egress });
  await eventually("their ports are named", () => JSON.stringify(peersIn(stream)["db"]).includes('{"tcp.http":8080}'));

  const { metadata, ...node } = makeNode("b3", { spec: { podCIDR: "10.42.3.0/24" } });
  const annotations = { "bramble.io/ingress-ports": "80,443" };
  await client.create(nodeResource, { ...node, metadata: { name: metadata.name, annotations } });
  const from = [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "bramble-ingress" } } }];
  await client.mergePatch(networkPolicyResource, place, { spec: { ingress: [{ from }] } });
  await eventually("the proxy is a peer, too", () => peersIn(stream)["proxy:b3"] !== undefined);
  expect(peersIn(stream)["proxy:b3"]).toMatchObject({ node: "b3", address: "10.42.3.1" });
  await eventually("another voter agrees", () => voters[1]?.digestFor(wholeView) === stream.digestFor(wholeView));
  await client.delete(networkPolicyResource, place);
  await eventually("nobody is named any more", () => Object.keys(peersIn(stream)).length === 0);
});
