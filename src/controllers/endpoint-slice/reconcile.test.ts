/** Endpoints of Services on a small fleet: from a board's word on a pod to what other boards and people read. */
import { afterEach, describe, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { podResource } from "#api/kinds/pod.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeDaemonSet, makeService } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };

describe("a Service on a fleet", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  async function start(spec: Record<string, unknown> = {}): Promise<void> {
    fleet = await SmallFleet.start(["b1", "b2"]);
    const { metadata: _, ...set } = makeDaemonSet("web");
    await fleet.client.create(daemonSetResource, { ...set, metadata: web });
    const { metadata: __, ...service } = makeService("web", { spec: { clusterIP: undefined, ...spec } });
    await fleet.client.create(serviceResource, { ...service, metadata: web });
  }

  const slices = async () =>
    (await fleet.client.list(endpointSliceResource, { labelSelector: "kubernetes.io/service-name=web" })).items;
  const readyAddresses = async () =>
    (await slices())
      .flatMap(({ endpoints }) => endpoints)
      .flatMap(({ addresses, conditions }) => (conditions.ready === true ? addresses : []))
      .sort();
  const endpoints = async () => (await fleet.client.find(endpointsResource, web))?.subsets;

  it("leads to its ready pods, and no longer to those of a board that is lost", async () => {
    await start();
    await fleet.until("both pods are behind it", async () => (await readyAddresses()).length === 2);
    expect(await readyAddresses()).toEqual(["10.42.1.2", "10.42.2.2"]);
    expect(await slices()).toHaveLength(1);
    await fleet.until("Endpoints say the same", async () => (await endpoints())?.[0]?.addresses?.length === 2);
    expect(await endpoints()).toMatchObject([
      { addresses: [{ ip: "10.42.1.2" }, { ip: "10.42.2.2" }], ports: [{ port: 80 }] },
    ]);

    fleet.boards.get("b2")?.cable.unplug();
    await fleet.until("b2's pod is left out", async () => (await readyAddresses()).length === 1);
    await fleet.until("… of Endpoints, too", async () => (await endpoints())?.[0]?.notReadyAddresses?.length === 1);
  });

  it("writes nothing while nothing happens", async () => {
    await start();
    await fleet.until("both pods are behind it", async () => (await readyAddresses()).length === 2);
    await fleet.pass(5000);
    const before = fleet.test.store.transactions;
    await fleet.pass(30_000);
    expect(fleet.test.store.transactions - before).toBe(0);
  });

  it("takes its slices and its Endpoints along when it goes", async () => {
    await start();
    await fleet.until("both pods are behind it", async () => (await readyAddresses()).length === 2);
    await fleet.client.delete(serviceResource, web);
    await fleet.until("both are gone", async () => (await slices()).length === 0 && (await endpoints()) === undefined);
    expect((await fleet.client.list(podResource)).items).toHaveLength(2);
  });

  it("follows what a person lists, until it has a selector", async () => {
    await start({ selector: undefined });
    const subsets = [{ addresses: [{ ip: "192.168.1.9" }], ports: [{ port: 5432 }] }];
    const listed = { apiVersion: "v1", kind: "Endpoints", metadata: web, subsets };
    await fleet.client.create(endpointsResource, endpointsResource.schema.parse(listed));
    await fleet.until("it is mirrored", async () => (await readyAddresses())[0] === "192.168.1.9");
    expect(await slices()).toMatchObject([{ ports: [{ port: 5432 }] }]);

    await fleet.client.mergePatch(serviceResource, web, { spec: { selector: { app: "web" } } });
    await fleet.until("its pods take over", async () => `${await readyAddresses()}` === "10.42.1.2,10.42.2.2");
    await fleet.until("so do their Endpoints", async () => (await endpoints())?.[0]?.ports?.[0]?.port === 80);

    await fleet.client.mergePatch(serviceResource, web, { spec: { selector: null } });
    await fleet.until("what is listed now is a person's", async () =>
      (await slices()).some(({ metadata }) => metadata.ownerReferences?.[0]?.kind === "Endpoints"),
    );
    expect(await slices()).toHaveLength(1);
  });
});
