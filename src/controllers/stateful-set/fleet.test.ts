import { afterEach, describe, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makePod, makeStatefulSet } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };
const storage = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const claims = [{ metadata: { name: "data" }, spec: { ...storage, storageClassName: "local" } }];

describe("a StatefulSet on three boards", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
  const pod = (name: string) => fleet.client.get(podResource, { ...web, name });
  const status = async () => (await fleet.client.get(statefulSetResource, web)).status;
  const change = (spec: object) => fleet.client.mergePatch(statefulSetResource, web, { spec });
  const setImage = (image: string) => change({ template: { spec: { containers: [{ name: "main", image }] } } });
  const images = async () => (await pods()).map(({ spec }) => spec.containers[0]?.image).sort();
  const claimNames = async () =>
    (await fleet.client.list(persistentVolumeClaimResource)).items.map(({ metadata }) => metadata.name).sort();
  const reasons = async () => (await fleet.client.list(eventResource)).items.map(({ reason }) => reason);

  async function startWith(spec: Record<string, unknown>): Promise<void> {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    await fleet.until("three boards", async () => {
      const nodes = (await fleet.client.list(nodeResource)).items;
      return nodes.length === 3 && nodes.every(({ status }) => isConditionTrue(status.conditions, "Ready"));
    });
    await create(spec);
  }
  async function create(spec: Record<string, unknown>): Promise<void> {
    await fleet.client.create(statefulSetResource, { ...makeStatefulSet("web", { spec }), metadata: web });
  }
  const ready = (count: number) =>
    fleet.until(`${count} ready`, async () => {
      const { replicas, readyReplicas, updatedReplicas } = await status();
      return replicas === count && readyReplicas === count && updatedReplicas === count;
    });

  it("starts its pods in their order, follows its scale, and then writes nothing", async () => {
    await startWith({ replicas: 3, minReadySeconds: 2 });
    await fleet.until("the first", async () => (await pods()).length === 1);
    await fleet.pass(1500);
    expect((await pods()).map(({ metadata }) => metadata.name)).toEqual(["web-0"]);
    await ready(3);
    const [, ...others] = await pods();
    expect(others.map(({ metadata }) => metadata.name)).toEqual(["web-1", "web-2"]);
    await fleet.until("all available", async () => (await status()).availableReplicas === 3);
    const { currentRevision, updateRevision, ...figures } = await status();
    expect(figures).toEqual({
      observedGeneration: 1,
      replicas: 3,
      readyReplicas: 3,
      availableReplicas: 3,
      currentReplicas: 3,
      updatedReplicas: 3,
      collisionCount: 0,
    });
    expect(currentRevision).toBe(updateRevision);
    expect(others[0]?.metadata.labels?.["controller-revision-hash"]).toBe(updateRevision);

    await change({ replicas: 1 });
    await fleet.until("one is left", async () => (await pods()).length === 1 && (await status()).replicas === 1);
    expect((await pods())[0]?.metadata.name).toBe("web-0");
    await fleet.pass(3000);
    const before = fleet.test.store.transactions;
    await fleet.pass(60_000);
    expect(fleet.test.store.transactions).toBe(before);
  });

  it("gives a pod its name and its claim back", async () => {
    await startWith({ replicas: 2, volumeClaimTemplates: claims });
    await ready(2);
    expect(await claimNames()).toEqual(["data-web-0", "data-web-1"]);
    const before = await pod("web-1");
    await fleet.client.delete(podResource, before.metadata);
    await fleet.until("another one", async () => {
      const after = await fleet.client.find(podResource, before.metadata);
      return after !== undefined && after.metadata.uid !== before.metadata.uid;
    });
    await ready(2);
    const after = await pod("web-1");
    expect(after.spec.volumes?.[0]).toMatchObject({ persistentVolumeClaim: { claimName: "data-web-1" } });
    // Its data is there.
    expect(after.spec.nodeName).toBe(before.spec.nodeName);
    await change({ replicas: 0 });
    await fleet.until("none is left", async () => (await pods()).length === 0);
    expect(await claimNames()).toEqual(["data-web-0", "data-web-1"]);
  });

  it("takes claims with it where its policy says so", async () => {
    const policy = { whenScaled: "Delete", whenDeleted: "Delete" };
    const spec = { volumeClaimTemplates: claims, persistentVolumeClaimRetentionPolicy: policy };
    await startWith({ replicas: 3, podManagementPolicy: "Parallel", ...spec });
    await ready(3);
    await change({ replicas: 1 });
    await fleet.until("one claim is left", async () => (await claimNames()).join() === "data-web-0");
    await fleet.client.delete(statefulSetResource, web);
    await fleet.until("nothing is left", async () => (await claimNames()).length + (await pods()).length === 0);
  });

  it("is updated from the last to the first, and goes back to a revision", async () => {
    await startWith({ replicas: 3 });
    await ready(3);
    await setImage("hello:2");
    await fleet.until("one is new", async () => (await images()).includes("hello:2"));
    expect((await pod("web-2")).spec.containers[0]?.image).toBe("hello:2");
    expect((await status()).currentRevision).not.toBe((await status()).updateRevision);
    await ready(3);
    expect(await images()).toEqual(["hello:2", "hello:2", "hello:2"]);
    expect((await status()).currentRevision).toBe((await status()).updateRevision);
    await setImage("hello:1");
    await fleet.until("all are back", async () => (await images()).join() === "hello:1,hello:1,hello:1");
    const { items } = await fleet.client.list(controllerRevisionResource);
    expect(items.map(({ revision }) => revision).sort()).toEqual([2, 3]);
  });

  it("makes no twin of a pod on a lost board, updates the others, and goes on when the board is back", async () => {
    await startWith({ replicas: 3 });
    await ready(3);
    const lost = await pod("web-1");
    const board = fleet.boards.get(lost.spec.nodeName ?? "");
    board?.cable.unplug();
    await fleet.until("it is to go", async () => (await pod("web-1")).metadata.deletionTimestamp !== undefined);
    await setImage("hello:2");
    await fleet.until("the others are new", async () => (await images()).join() === "hello:1,hello:2,hello:2");
    await fleet.pass(300_000);
    expect((await pod("web-1")).metadata.uid).toBe(lost.metadata.uid);
    expect((await status()).readyReplicas).toBe(2);
    expect((await status()).conditions?.[0]).toMatchObject({
      reason: "BoardsAway",
      message: `away, and updated when they return: ${lost.spec.nodeName}`,
    });
    expect(await reasons()).toContain("BoardsAway");
    board?.cable.plugInto(fleet.socket);
    await ready(3);
    expect(await images()).toEqual(["hello:2", "hello:2", "hello:2"]);
  });

  it("replaces it once a person says that it is gone", async () => {
    await startWith({ replicas: 2 });
    await ready(2);
    const lost = await pod("web-0");
    fleet.boards.get(lost.spec.nodeName ?? "")?.cable.unplug();
    await fleet.until("it is to go", async () => (await pod("web-0")).metadata.deletionTimestamp !== undefined);
    await fleet.client.delete(podResource, lost.metadata, { gracePeriodSeconds: 0 });
    await ready(2);
    expect((await pod("web-0")).spec.nodeName).not.toBe(lost.spec.nodeName);
  });

  it("has never two pods at once that it may not have when its leader goes in the middle", async () => {
    await startWith({ replicas: 9, podManagementPolicy: "Parallel" });
    for (let changes = 0; changes < 4; changes += 1) {
      await fleet.pass(40);
      await fleet.changeLeader();
    }
    await ready(9);
    expect(await pods()).toHaveLength(9);
  });

  it("takes over the pods of a set that was deleted alone, and lets go of one whose labels change", async () => {
    await startWith({ replicas: 2 });
    await ready(2);
    const before = (await pods()).map(({ metadata }) => metadata.uid);
    await fleet.client.delete(statefulSetResource, web, { propagationPolicy: "Orphan" });
    await fleet.until("the set is gone", async () => (await fleet.client.find(statefulSetResource, web)) === undefined);
    await create({ replicas: 2 });
    await ready(2);
    expect((await pods()).map(({ metadata }) => metadata.uid)).toEqual(before);

    await fleet.client.mergePatch(podResource, { ...web, name: "web-1" }, { metadata: { labels: { app: "other" } } });
    await fleet.until("it says what is in its way", async () => (await reasons()).includes("FailedCreate"));
    expect((await pod("web-1")).metadata).not.toHaveProperty("ownerReferences");
    await fleet.client.delete(podResource, { ...web, name: "web-1" });
    await ready(2);
  });

  it("waits for a name that another pod has", async () => {
    fleet = await SmallFleet.start(["b1"]);
    const { kind, apiVersion, spec, status: none } = makePod("web-0");
    await fleet.client.create(podResource, {
      kind,
      apiVersion,
      spec,
      status: none,
      metadata: { ...web, name: "web-0" },
    });
    await create({ replicas: 1 });
    await fleet.until("it says so", async () => (await reasons()).includes("FailedCreate"));
    await fleet.client.delete(podResource, { ...web, name: "web-0" });
    await ready(1);
    await fleet.until("the Service is missed", async () => (await reasons()).includes("ServiceNotFound"));
  });
});
