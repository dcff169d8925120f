import { afterEach, beforeEach, expect, it } from "vitest";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { ingressSlices } from "#capabilities/ingress/leader/ingress-slices.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { wholeView } from "#test/support/boards/fleet-wires.ts";
import { makeService } from "#test/support/client/objects.ts";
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

it("shows Services as they were at a given revision or later, with a digest that two voters share", async () => {
  const { signal } = ending;
  const voters = ["e1", "e2"].map((epoch) => {
    const informers = new SharedInformers(client, { clock: test.clock, random: seededRandom(1), log: silentLogger });
    const stream = new FleetStream(epoch);
    const hooks = [ingressSlices({ informers, touchAll() {} })];
    const caughtUp = feedFromInformers(stream, informers, hooks, () => {});
    void informers.run(signal);
    return { stream, caughtUp };
  });
  const { metadata: _, spec, ...service } = makeService("web");
  const place = { name: "web", namespace: "default" };
  const created = await client.create(serviceResource, {
    ...service,
    metadata: place,
    spec: { ...spec, clusterIP: "" },
  });
  // Every fleet has the IngressClass.
  const { metadata } = await client.get(ingressClassResource, { name: "bramble" });
  const versions = { Service: created.metadata.resourceVersion ?? "", IngressClass: metadata.resourceVersion ?? "" };
  for (const { stream, caughtUp } of voters) {
    await caughtUp(versions, signal);
    expect(stream.sequence).toBe(2);
  }
  const [first, second] = voters.map(({ stream }) => stream.digestFor(wholeView));
  expect(first).toBe(second);

  // A label is nothing that boards need.
  const labelled = await client.mergePatch(serviceResource, place, { metadata: { labels: { tier: "front" } } });
  for (const { stream, caughtUp } of voters) {
    await caughtUp({ Service: labelled.metadata.resourceVersion ?? "", EndpointSlice: "0" }, signal);
    expect(stream.sequence).toBe(2);
  }
});
