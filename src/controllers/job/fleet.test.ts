import { afterEach, describe, expect, it } from "vitest";
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeJob } from "#test/support/client/objects.ts";

const sum = { namespace: "default", name: "sum" };

describe("a Job on three boards", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
  const status = async () => (await fleet.client.get(jobResource, sum)).status;
  const events = async () =>
    (await fleet.client.list(eventResource)).items
      .filter(({ involvedObject }) => involvedObject.kind === "Job")
      .map(({ reason, message }) => `${reason}: ${message}`.replace(/-[a-z0-9]{5}$/, "-…"));
  const reached = (type: string) => fleet.until(type, async () => isConditionTrue((await status()).conditions, type));

  /** `exitCode` is that of every pod as soon as it starts; undefined lets them run. */
  async function startWith(spec: Partial<Job["spec"]>, exitCode?: number): Promise<void> {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    await fleet.until("three boards", async () => {
      const nodes = (await fleet.client.list(nodeResource)).items;
      return nodes.length === 3 && nodes.every(({ status }) => isConditionTrue(status.conditions, "Ready"));
    });
    for (const board of fleet.boards.values()) board.endsAtOnce = () => exitCode;
    const { spec: made } = makeJob("sum", { spec });
    const { selector: _, template, ...rest } = made;
    const created = { ...makeJob("sum"), metadata: sum, spec: { ...rest, template: { ...template, metadata: {} } } };
    await fleet.client.create(jobResource, created);
  }
  const endPods = async (exitCode: number) => {
    for (const { metadata, spec } of await pods())
      fleet.boards.get(spec.nodeName ?? "")?.endPod(metadata.name, exitCode);
  };

  it("succeeds, keeps its pods for their logs, and is written to no more", async () => {
    await startWith({ completions: 5, parallelism: 2 }, 0);
    await reached("Complete");
    expect(await status()).toMatchObject({ succeeded: 5, ready: 0, terminating: 0, uncountedTerminatedPods: {} });
    const left = await pods();
    expect(left.map(({ metadata, status }) => [metadata.finalizers, status.phase])).toEqual(
      Array.from({ length: 5 }, () => [undefined, "Succeeded"]),
    );
    expect((await events()).sort()).toEqual([
      "Completed: Job completed",
      ...Array.from({ length: 5 }, () => "SuccessfulCreate: Created pod: sum-…"),
    ]);
    await fleet.pass(1000);
    const before = fleet.test.store.transactions;
    await fleet.pass(60_000);
    expect(fleet.test.store.transactions).toBe(before);
  });

  it("fails after its limit, and says why", async () => {
    await startWith({ backoffLimit: 1 }, 3);
    await reached("Failed");
    expect(await status()).toMatchObject({ failed: 2, terminating: 0 });
    expect(await events()).toContain("BackoffLimitExceeded: Job has reached the specified backoff limit");
  });

  it.each(["Foreground", "Background"] as const)("goes with its pods, deleted in the %s", async (propagationPolicy) => {
    await startWith({ parallelism: 3, completions: 9 });
    await fleet.until("three run", async () => (await status()).ready === 3);
    await fleet.client.delete(jobResource, sum, { propagationPolicy });
    await fleet.until("nothing is left", async () => {
      return (await fleet.client.find(jobResource, sum)) === undefined && (await pods()).length === 0;
    });
  });

  it("leaves its pods without a finalizer when it is deleted alone", async () => {
    await startWith({ parallelism: 2, completions: 2 });
    await fleet.until("two run", async () => (await status()).ready === 2);
    await fleet.client.delete(jobResource, sum, { propagationPolicy: "Orphan" });
    await fleet.until("they are on their own", async () =>
      (await pods()).every(
        ({ metadata }) => metadata.finalizers === undefined && metadata.ownerReferences === undefined,
      ),
    );
    expect(await pods()).toHaveLength(2);
  });

  it("takes a pod back that lost its owner, and lets one go whose labels no longer match", async () => {
    await startWith({ parallelism: 2, completions: 2 });
    await fleet.until("two run", async () => (await status()).ready === 2);
    const [first, second] = await pods();
    if (first === undefined || second === undefined) throw new Error("there are two");
    await fleet.client.mergePatch(podResource, first.metadata, { metadata: { ownerReferences: null } });
    await fleet.until("it is adopted", async () => {
      const { ownerReferences } = (await fleet.client.get(podResource, first.metadata)).metadata;
      return ownerReferences?.[0]?.name === "sum";
    });
    const labels = { "batch.kubernetes.io/controller-uid": null, "controller-uid": null };
    await fleet.client.mergePatch(podResource, second.metadata, { metadata: { labels } });
    await fleet.until("it is replaced", async () => (await pods()).length === 3 && (await status()).ready === 2);
    const left = await fleet.client.get(podResource, second.metadata);
    expect([left.metadata.ownerReferences, left.metadata.finalizers]).toEqual([undefined, undefined]);
    await endPods(0);
    await reached("Complete");
    expect(await status()).toMatchObject({ succeeded: 2 });
  });

  it("has no pods while it is suspended, and goes on when it is resumed", async () => {
    await startWith({ suspend: true, parallelism: 2, completions: 2 });
    await reached("Suspended");
    const suspend = (is: boolean) => fleet.client.mergePatch(jobResource, sum, { spec: { suspend: is } });
    await suspend(false);
    await fleet.until("two run", async () => (await status()).ready === 2);
    await suspend(true);
    await fleet.until("none is left", async () => (await pods()).length === 0);
    await suspend(false);
    await fleet.until("two run again", async () => (await status()).ready === 2);
    expect((await status()).failed).toBeUndefined();
    expect(await events()).toEqual(expect.arrayContaining(["Suspended: Job suspended", "Resumed: Job resumed"]));
  });

  it("replaces the pod of a lost board, and is complete without waiting for that board", async () => {
    await startWith({ parallelism: 3, completions: 3, backoffLimit: 0 });
    await fleet.until("three run", async () => (await status()).ready === 3);
    const lost = fleet.boards.get("b3");
    lost?.cable.unplug();
    await fleet.until("a replacement", async () => (await pods()).length === 4 && (await status()).ready === 3);
    await endPods(0);
    await reached("Complete");
    expect((await status()).failed).toBeUndefined();
    lost?.cable.plugInto(fleet.socket);
    await fleet.until("the lost pod is gone", async () => (await pods()).length === 3);
    expect(await status()).toMatchObject({ succeeded: 3 });
  });

  it("does not count the pod of a board whose Node is deleted", async () => {
    await startWith({ parallelism: 3, completions: 3, backoffLimit: 0 });
    await fleet.until("three run", async () => (await status()).ready === 3);
    fleet.boards.get("b3")?.cable.unplug();
    await fleet.client.delete(nodeResource, { name: "b3" });
    await fleet.until("a replacement", async () => (await pods()).length === 3 && (await status()).ready === 3);
    expect((await status()).failed).toBeUndefined();
  });

  it("tells once that its pods are refused, and creates them when they no longer are", async () => {
    await startWith({ suspend: true, parallelism: 4, completions: 4 }, 0);
    const quota = { namespace: "default", name: "none" };
    const spec = { hard: { pods: "0" } };
    const body = { apiVersion: "v1", kind: "ResourceQuota", metadata: quota, spec };
    await fleet.client.create(resourceQuotaResource, resourceQuotaResource.schema.parse(body));
    await fleet.until("the quota counts", async () => {
      return (await fleet.client.get(resourceQuotaResource, quota)).status.hard !== undefined;
    });
    await fleet.client.mergePatch(jobResource, sum, { spec: { suspend: false } });
    await fleet.pass(60_000);
    const refusals = (await events()).filter((event) => event.startsWith("FailedCreate"));
    expect(refusals).toEqual([expect.stringMatching(/exceeded quota: none/)]);
    await fleet.client.delete(resourceQuotaResource, quota);
    await reached("Complete");
    expect(await status()).toMatchObject({ succeeded: 4 });
  });

  it("counts every pod once while leaders change", async () => {
    await startWith({ parallelism: 10, completions: 40 }, 0);
    for (let changes = 0; changes < 8; changes += 1) {
      await fleet.changeLeader();
      await fleet.pass(40);
    }
    await reached("Complete");
    expect(await status()).toMatchObject({ succeeded: 40, uncountedTerminatedPods: {} });
    expect(await pods()).toHaveLength(40);
  });

  it("is deleted with its pods after its time to live", async () => {
    await startWith({ ttlSecondsAfterFinished: 30 }, 0);
    await reached("Complete");
    await fleet.pass(25_000);
    expect(await pods()).toHaveLength(1);
    await fleet.until("it is gone", async () => (await fleet.client.find(jobResource, sum)) === undefined);
    await fleet.until("its pod, too", async () => (await pods()).length === 0);
  });
});
