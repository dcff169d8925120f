/** What becomes of pods whose board is tainted, lost, back again, or lost together with most others. */
import { afterEach, describe, expect, it } from "vitest";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";

const web = { namespace: "default", name: "web" };
const atOnce = ["not-ready", "unreachable"].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 0,
}));

describe("pods on boards that come and go", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
  const isLeaving = ({ metadata }: Pod) => metadata.deletionTimestamp !== undefined;
  const ready = async () => (await pods()).filter((pod) => isPodReady(pod) && !isLeaving(pod));
  const leaving = async () => (await pods()).filter(isLeaving);
  const boardsOf = (some: readonly Pod[]) => some.map(({ spec }) => spec.nodeName).sort();
  const taints = async (name: string) =>
    ((await fleet.client.get(nodeResource, { name })).spec.taints ?? []).map(({ effect }) => effect);

  /** One pod a board, for the scheduler spreads them. */
  async function start(boards: readonly string[], tolerations: readonly object[] = []): Promise<void> {
    fleet = await SmallFleet.start(boards);
    const template = {
      metadata: { labels: { app: "web" } },
      spec: { tolerations, containers: [{ name: "main", image: "hello:1" }] },
    };
    const spec = { replicas: boards.length, selector: { matchLabels: { app: "web" } }, template };
    await fleet.until(
      "all boards are there",
      async () =>
        (await fleet.client.list(nodeResource)).items.filter(({ spec }) => spec.podCIDR).length === boards.length,
    );
    const set = { apiVersion: "apps/v1", kind: "ReplicaSet", metadata: web, spec };
    await fleet.client.create(replicaSetResource, replicaSetResource.schema.parse(set));
    await fleet.until("all pods are ready", async () => (await ready()).length === boards.length);
    expect(boardsOf(await pods())).toEqual(boards);
  }

  async function lose(name: string): Promise<void> {
    fleet.boards.get(name)?.cable.unplug();
    await fleet.until(`${name} is lost`, async () => (await taints(name)).includes("NoSchedule"));
  }

  async function bringBack(name: string): Promise<void> {
    fleet.boards.get(name)?.cable.plugInto(fleet.socket);
    await fleet.until(`${name} is back`, async () => (await taints(name)).length === 0);
  }

  it("are replaced after a minute, and removed when the board is back", async () => {
    await start(["b1", "b2", "b3"]);
    await lose("b3");
    await fleet.pass(55_000);
    expect(await leaving()).toEqual([]);
    await fleet.until("a replacement runs", async () => (await ready()).length === 3);
    const [gone] = await leaving();
    expect(gone?.spec.nodeName).toBe("b3");
    expect(findCondition(gone?.status.conditions, "DisruptionTarget")?.reason).toBe("DeletionByTaintManager");
    expect(boardsOf(await ready())).not.toContain("b3");
    const events = (await fleet.client.list(eventResource)).items.filter(
      ({ reason }) => reason === "TaintManagerEviction",
    );
    expect(events.map(({ involvedObject }) => involvedObject.name)).toEqual([gone?.metadata.name]);

    await bringBack("b3");
    await fleet.until("its old pod is gone", async () => (await pods()).length === 3);
  });

  it("are gone for good once a person gives the board up", async () => {
    await start(["b1", "b2", "b3"]);
    await lose("b3");
    const taint = { key: "node.kubernetes.io/out-of-service", value: "nodeshutdown", effect: "NoExecute" };
    const { spec } = await fleet.client.get(nodeResource, { name: "b3" });
    const given = { spec: { taints: [...(spec.taints ?? []), taint] } };
    await fleet.client.mergePatch(nodeResource, { name: "b3" }, given);
    await fleet.until("b1 and b2 have all pods", async () => {
      const all = boardsOf(await pods());
      return all.length === 3 && !all.includes("b3");
    });
  });

  it("stay where a board is back within the minute", async () => {
    await start(["b1", "b2", "b3"]);
    const before = (await pods()).map(({ metadata }) => metadata.uid);
    await lose("b2");
    await fleet.pass(20_000);
    await bringBack("b2");
    await fleet.pass(90_000);
    expect((await ready()).map(({ metadata }) => metadata.uid)).toEqual(before);
  });

  it("are replaced at once if they ask for it, and ever later if their board flaps", async () => {
    await start(["b1", "b2", "b3"], atOnce);
    const lossMs = async () => {
      await lose("b3");
      const sinceMs = fleet.test.clock.monotonicMs();
      await fleet.until("pods may be sent away", async () => (await taints("b3")).includes("NoExecute"));
      await fleet.until("all replacements run", async () => (await ready()).length === 3);
      const tookMs = fleet.test.clock.monotonicMs() - sinceMs;
      await bringBack("b3");
      return tookMs;
    };
    expect(await lossMs()).toBeLessThan(1000);
    expect(await lossMs()).toBeGreaterThan(9000);
    expect(await lossMs()).toBeGreaterThan(19_000);
  });

  it("stay bound while most boards are lost", async () => {
    await start(["b1", "b2", "b3"]);
    await lose("b2");
    await lose("b3");
    await fleet.pass(120_000);
    expect(await leaving()).toEqual([]);
    await bringBack("b2");
    await fleet.until("b3's pod is replaced", async () => boardsOf(await leaving()).join() === "b3");
    await fleet.until("all run", async () => (await ready()).length === 3);
  });

  it("leave a board with a taint that they do not bear", async () => {
    await start(["b1", "b2"]);
    const dust = { key: "dust", value: "yes", effect: "NoExecute" };
    await fleet.client.mergePatch(nodeResource, { name: "b2" }, { spec: { taints: [dust] } });
    await fleet.until("both run on b1", async () => boardsOf(await ready()).join() === "b1,b1");
    await fleet.until("the other is gone", async () => (await pods()).length === 2);
  });
});
