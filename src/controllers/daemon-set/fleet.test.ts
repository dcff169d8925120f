import { afterEach, expect, it } from "vitest";
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeDaemonSet } from "#test/support/client/objects.ts";

const metadata = { name: "hello", namespace: "default" };
let fleet: SmallFleet;
afterEach(() => fleet.stop());

const boardsAreCounted = () =>
  fleet.until("the boards are counted", async () => {
    const { status } = await fleet.client.get(daemonSetResource, metadata);
    return status.observedGeneration === 1 && status.desiredNumberScheduled === 2;
  });

it("says how many boards wait for a pod while none can be made", async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  const { metadata: _, ...set } = makeDaemonSet("hello");
  const { template } = set.spec;
  const spec = { ...set.spec, template: { ...template, spec: { ...template.spec, serviceAccountName: "not-made" } } };
  await fleet.client.create(daemonSetResource, { ...set, metadata, spec });
  await boardsAreCounted();
  const { status } = await fleet.client.get(daemonSetResource, metadata);
  expect(status).toMatchObject({ currentNumberScheduled: 0, numberUnavailable: 2 });
  await fleet.pass(15_000);
  const { items } = await fleet.client.list(eventResource);
  const failures = items.filter(({ reason }) => reason === "FailedCreate");
  expect(failures[0]?.message).toContain("not-made");
  expect(failures.length).toBeLessThanOrEqual(2);
});

it("says how many boards have a pod while its revision cannot be kept", async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  const quota = {
    apiVersion: "v1",
    kind: "ResourceQuota",
    metadata: { name: "none", namespace: "default" },
    spec: { hard: { "count/controllerrevisions.apps": "0" } },
  };
  await fleet.client.create(resourceQuotaResource, resourceQuotaResource.schema.parse(quota));
  await fleet.client.create(daemonSetResource, { ...makeDaemonSet("hello"), metadata });
  await boardsAreCounted();
});

it("takes over the pods and the history of a set that was deleted alone", async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  const revisions = async () => (await fleet.client.list(controllerRevisionResource)).items;
  const pods = async () => (await fleet.client.list(podResource)).items.map(({ metadata }) => metadata.uid).sort();
  await fleet.client.create(daemonSetResource, { ...makeDaemonSet("hello"), metadata });
  await boardsAreCounted();
  await fleet.until("there is a revision", async () => (await revisions()).length === 1);
  const before = await pods();
  await fleet.client.delete(daemonSetResource, metadata, { propagationPolicy: "Orphan" });
  await fleet.until(
    "the set is gone",
    async () => (await fleet.client.find(daemonSetResource, metadata)) === undefined,
  );
  const { metadata: created } = await fleet.client.create(daemonSetResource, { ...makeDaemonSet("hello"), metadata });
  await fleet.until("it is the new set's", async () => {
    const [revision, ...others] = await revisions();
    return others.length === 0 && revision?.metadata.ownerReferences?.[0]?.uid === created.uid;
  });
  await boardsAreCounted();
  expect(before).toHaveLength(2);
  expect(await pods()).toEqual(before);
});

it("has a working pod on every board throughout an update with maxSurge", async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  const { metadata: _, ...set } = makeDaemonSet("hello", {
    spec: { ...makeDaemonSet("hello").spec, updateStrategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } },
  });
  await fleet.client.create(daemonSetResource, { ...set, metadata });
  const status = async () => (await fleet.client.get(daemonSetResource, metadata)).status;
  await fleet.until("both boards run it", async () => (await status()).numberAvailable === 2);
  const containers = [{ name: "main", image: "hello:2" }];
  await fleet.client.mergePatch(daemonSetResource, metadata, { spec: { template: { spec: { containers } } } });
  let pods = 0;
  await fleet.until("both boards are updated", async () => {
    const { items } = await fleet.client.list(podResource);
    const staying = items.filter((pod) => !isTerminating(pod));
    expect(new Set(staying.filter(isPodReady).map(({ spec }) => spec.nodeName)).size).toBe(2);
    pods = Math.max(pods, staying.length);
    const { observedGeneration, updatedNumberScheduled } = await status();
    return observedGeneration === 2 && updatedNumberScheduled === 2;
  });
  expect(pods).toBe(3);
});
