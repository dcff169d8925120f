import { afterEach, describe, expect, it } from "vitest";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { replicationControllerResource } from "#api/kinds/replication-controller.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeReplicaSet } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };

describe("a ReplicaSet on three boards", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
  const status = async () => (await fleet.client.get(replicaSetResource, web)).status;
  const names = (some: readonly Pod[]) => some.map(({ metadata }) => metadata.name).sort();
  const change = (spec: Record<string, unknown>) => fleet.client.mergePatch(replicaSetResource, web, { spec });

  async function create(name: string, spec: Record<string, unknown>): Promise<void> {
    const metadata = { namespace: "default", name };
    await fleet.client.create(replicaSetResource, { ...makeReplicaSet("web", { spec }), metadata });
  }
  async function startWith(spec: Record<string, unknown>): Promise<void> {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    await fleet.until("three boards", async () => {
      const nodes = (await fleet.client.list(nodeResource)).items;
      return nodes.length === 3 && nodes.every(({ status }) => isConditionTrue(status.conditions, "Ready"));
    });
    await create("web", spec);
  }
  const available = (count: number) =>
    fleet.until(`${count} available`, async () => {
      const { replicas, availableReplicas } = await status();
      return replicas === count && availableReplicas === count;
    });

  it("runs as many pods as it asks for, and follows its scale", async () => {
    await startWith({ replicas: 3 });
    await available(3);
    expect(await status()).toEqual({
      replicas: 3,
      fullyLabeledReplicas: 3,
      readyReplicas: 3,
      availableReplicas: 3,
      terminatingReplicas: 0,
      observedGeneration: 1,
    });
    await change({ replicas: 30 });
    await available(30);
    await change({ replicas: 2 });
    await available(2);
    await fleet.until("the rest is gone", async () => (await pods()).length === 2);
    await fleet.pass(1000);
    const before = fleet.test.store.transactions;
    await fleet.pass(60_000);
    expect(fleet.test.store.transactions).toBe(before);
  });

  it("replaces a deleted pod, and one whose labels no longer match, which it lets go", async () => {
    await startWith({ replicas: 2 });
    await available(2);
    const [first, second] = await pods();
    if (first === undefined || second === undefined) throw new Error("there are two");
    await fleet.client.delete(podResource, first.metadata);
    await fleet.client.mergePatch(podResource, second.metadata, { metadata: { labels: { app: "other" } } });
    await fleet.until("two others", async () => (await pods()).length === 3 && (await status()).readyReplicas === 2);
    const left = await fleet.client.get(podResource, second.metadata);
    expect(left.metadata).not.toHaveProperty("ownerReferences");
    expect(names(await pods())).not.toContain(first.metadata.name);

    // Its labels match again: the set has one too many.
    await fleet.client.mergePatch(podResource, second.metadata, { metadata: { labels: { app: "web" } } });
    await fleet.until("two again", async () => (await pods()).length === 2);
  });

  it("leaves another set's pods alone, though its selector matches them", async () => {
    await startWith({ replicas: 2 });
    await available(2);
    await create("twin", { replicas: 3 });
    await fleet.until("five pods", async () => (await pods()).length === 5);
    await fleet.pass(1000);
    const owners = (await pods()).map(({ metadata }) => metadata.ownerReferences?.map(({ name }) => name).join());
    expect(owners.sort()).toEqual(["twin", "twin", "twin", "web", "web"]);
  });

  it("leaves its pods to whoever comes next when it is deleted alone", async () => {
    await startWith({ replicas: 2 });
    await available(2);
    const before = names(await pods());
    await fleet.client.delete(replicaSetResource, web, { propagationPolicy: "Orphan" });
    await fleet.until("the set is gone", async () => (await fleet.client.find(replicaSetResource, web)) === undefined);
    expect(names(await pods())).toEqual(before);
    await create("web", { replicas: 2 });
    await available(2);
    expect(names(await pods())).toEqual(before);
  });

  it.each(["Foreground", "Background"] as const)("goes with its pods, deleted in the %s", async (propagationPolicy) => {
    await startWith({ replicas: 3 });
    await available(3);
    await fleet.client.delete(replicaSetResource, web, { propagationPolicy });
    await fleet.until("nothing is left", async () => {
      const set = await fleet.client.find(replicaSetResource, web);
      return set === undefined && (await pods()).length === 0;
    });
  });

  it("says once that its pods are refused, and makes up for it when they no longer are", async () => {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    const quota = { namespace: "default", name: "few" };
    await fleet.client.create(
      resourceQuotaResource,
      resourceQuotaResource.schema.parse({
        apiVersion: "v1",
        kind: "ResourceQuota",
        metadata: quota,
        spec: { hard: { pods: "2" } },
      }),
    );
    await fleet.until("the quota counts", async () => {
      return (await fleet.client.get(resourceQuotaResource, quota)).status.hard !== undefined;
    });
    await create("web", { replicas: 20 });
    await available(2);
    await fleet.pass(120_000);
    expect((await status()).conditions).toMatchObject([
      { type: "ReplicaFailure", status: "True", reason: "FailedCreate", message: /exceeded quota: few/ },
    ]);
    const refusals = (await fleet.client.list(eventResource)).items.filter(({ reason }) => reason === "FailedCreate");
    expect(refusals).toHaveLength(1);
    expect(refusals[0]?.count).toBeLessThan(12);

    await fleet.client.mergePatch(resourceQuotaResource, quota, { spec: { hard: { pods: "30" } } });
    await available(20);
    expect((await status()).conditions).toBeUndefined();
  });

  it("has never more pods than it asks for when its leader goes in the middle", async () => {
    await startWith({ replicas: 30 });
    await fleet.until("some pods", async () => (await pods()).length > 0);
    let most = 0;
    for (let changes = 0; changes < 5; changes += 1) {
      await fleet.changeLeader();
      await fleet.pass(40);
      most = Math.max(most, (await pods()).length);
    }
    await available(30);
    expect(most).toBeLessThanOrEqual(30);
    expect(await pods()).toHaveLength(30);
  });

  it("replaces the pod of a lost board after its toleration, and has none too many when the board returns", async () => {
    await startWith({ replicas: 3 });
    await available(3);
    const lost = fleet.boards.get("b3");
    lost?.cable.unplug();
    await fleet.until("its pod is not ready", async () => (await status()).readyReplicas === 2);
    expect(await pods()).toHaveLength(3);
    await available(3);
    expect((await status()).terminatingReplicas).toBe(1);
    expect(await pods()).toHaveLength(4);
    lost?.cable.plugInto(fleet.socket);
    await fleet.until("the surplus is gone", async () => (await status()).terminatingReplicas === 0);
    expect((await status()).replicas).toBe(3);
    expect(await pods()).toHaveLength(3);
  });

  it("counts pods as available after their time of proof", async () => {
    await startWith({ replicas: 1, minReadySeconds: 10 });
    await fleet.until("a ready pod", async () => (await status()).readyReplicas === 1);
    expect((await status()).availableReplicas).toBe(0);
    await available(1);
  });
});

describe("a ReplicationController", () => {
  it("does the same, with its selector from the template's labels", async () => {
    const fleet = await SmallFleet.start(["b1", "b2"]);
    const { template } = makeReplicaSet("web").spec;
    await fleet.client.create(
      replicationControllerResource,
      replicationControllerResource.schema.parse({
        apiVersion: "v1",
        kind: "ReplicationController",
        metadata: web,
        spec: { replicas: 2, template },
      }),
    );
    await fleet.until("two available", async () => {
      return (await fleet.client.get(replicationControllerResource, web)).status.availableReplicas === 2;
    });
    const { spec, status } = await fleet.client.get(replicationControllerResource, web);
    expect(spec.selector).toEqual({ app: "web" });
    expect(status).toEqual({
      replicas: 2,
      fullyLabeledReplicas: 2,
      readyReplicas: 2,
      availableReplicas: 2,
      observedGeneration: 1,
    });
    await fleet.stop();
  });
});
