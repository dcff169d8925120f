import { afterEach, describe, expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { podResource } from "#api/kinds/pod.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makeDeployment, makeReplicaSet } from "#test/support/client/objects.ts";

const web = { namespace: "default", name: "web" };
const image = (name: string) => ({ spec: { template: { spec: { containers: [{ name: "main", image: name }] } } } });

describe("a Deployment on three boards", () => {
  let fleet: SmallFleet;
  afterEach(() => fleet.stop());

  const deployment = () => fleet.client.get(deploymentResource, web);
  const sets = async () => (await fleet.client.list(replicaSetResource, { namespace: "default" })).items;
  const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;

  async function startWith(spec: Record<string, unknown>): Promise<void> {
    fleet = await SmallFleet.start(["b1", "b2", "b3"]);
    const made = makeDeployment("web", { spec: { ...makeDeployment("web").spec, ...spec } });
    await fleet.client.create(deploymentResource, { ...made, metadata: web });
  }
  const rolledOut = (replicas: number) =>
    fleet.until(`${replicas} updated`, async () => {
      const { metadata, status } = await deployment();
      const figures = [status.replicas ?? 0, status.updatedReplicas ?? 0, status.availableReplicas ?? 0];
      return status.observedGeneration === metadata.generation && figures.every((figure) => figure === replicas);
    });

  it("is rolled out, updated, taken back and scaled to zero", async () => {
    await startWith({ replicas: 3 });
    await rolledOut(3);
    expect(await deployment()).toMatchObject({
      metadata: { generation: 1, annotations: { "deployment.kubernetes.io/revision": "1" } },
      status: {
        conditions: [
          { type: "Available", status: "True" },
          { type: "Progressing", status: "True", reason: "NewReplicaSetAvailable" },
        ],
      },
    });
    await fleet.client.mergePatch(deploymentResource, web, image("hello:2"));
    await rolledOut(3);
    await fleet.client.mergePatch(deploymentResource, web, image("hello:1"));
    await rolledOut(3);
    expect(await sets()).toHaveLength(2);
    expect((await deployment()).metadata.annotations).toEqual({ "deployment.kubernetes.io/revision": "3" });
    await fleet.client.mergePatch(deploymentResource, web, { spec: { replicas: 0 } });
    await rolledOut(0);
    await fleet.until("no pods are left", async () => (await pods()).length === 0);
    const events = await fleet.client.list(eventResource, { namespace: "default" });
    const scalings = events.items.filter(({ reason }) => reason === "ScalingReplicaSet").map(({ message }) => message);
    expect(scalings[0]).toMatch(/^Scaled up replica set web-[a-z]+ from 0 to 3$/);
  });

  it("has few versions on the way to many pods, and none when they run", async () => {
    await startWith({ replicas: 30 });
    const versions = new Set<string | undefined>();
    await fleet.until("all run", async () => {
      const { metadata, status } = await deployment();
      versions.add(metadata.resourceVersion);
      return status.availableReplicas === 30;
    });
    expect(versions.size).toBeLessThanOrEqual(6);
    expect((await sets()).map(({ metadata }) => metadata.generation)).toEqual([1]);
    await fleet.pass(10_000);
    const before = fleet.test.store.transactions;
    await fleet.pass(60_000);
    expect(fleet.test.store.transactions - before).toBe(0);
  });

  it("is rolled out though a board vanishes in the middle", async () => {
    await startWith({ replicas: 6 });
    await rolledOut(6);
    await fleet.client.mergePatch(deploymentResource, web, image("hello:2"));
    fleet.boards.get("b3")?.cable.unplug();
    await rolledOut(6);
    const running = (await pods()).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    expect(new Set(running.map(({ spec }) => spec.nodeName))).toEqual(new Set(["b1", "b2"]));
    expect(new Set(running.map(({ spec }) => spec.containers[0]?.image))).toEqual(new Set(["hello:2"]));
  });

  it("that is recreated waits for its old pods, but not for ever on a board that is away", async () => {
    await startWith({ replicas: 3, strategy: { type: "Recreate" } });
    await rolledOut(3);
    fleet.boards.get("b3")?.cable.unplug();
    await fleet.client.mergePatch(deploymentResource, web, image("hello:2"));
    await fleet.pass(20_000);
    expect((await sets()).map(({ spec }) => spec.replicas)).toEqual([0, 0]);
    await rolledOut(3);
    expect((await pods()).some(({ spec }) => spec.containers[0]?.image === "hello:1")).toBe(true);
  });

  it("finds another name where somebody holds the one of its ReplicaSet", async () => {
    await startWith({ replicas: 1 });
    await rolledOut(1);
    const [own] = await sets();
    if (own === undefined) throw new Error("there is one");
    await fleet.client.delete(deploymentResource, web);
    await fleet.until("it is gone", async () => (await sets()).length === 0);
    const { name, namespace = "" } = own.metadata;
    const other = makeReplicaSet("other", { spec: { replicas: 0 } });
    await fleet.client.create(replicaSetResource, { ...other, metadata: { name, namespace } });
    await fleet.client.create(deploymentResource, { ...makeDeployment("web"), metadata: web });
    await rolledOut(1);
    expect((await deployment()).status.collisionCount).toBe(1);
    expect((await sets()).map(({ metadata }) => metadata.name)).toContain(name);
  });
});
