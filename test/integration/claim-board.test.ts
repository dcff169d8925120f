/** The pods of a new claim meet on one board, with the real API, scheduler and controllers. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { boardLabel, selectedNodeAnnotation, usedOnAnnotation } from "#api/volume-names.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { makeClaim, makeDaemonSet, makeDeployment, makePod, makeVolume } from "#test/support/client/objects.ts";

let fleet: SmallFleet;
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  await fleet.until(
    "the boards are Ready",
    async () => (await fleet.client.list(nodeResource)).items.filter(isNodeReady).length === 2,
  );
});
afterEach(() => fleet.stop());

const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "data" } }];
const on = (board: string) => ({ nodeSelector: { "kubernetes.io/hostname": board } });
const buildTemplate = (app: string, spec: object = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: "main", image: "db:1" }], volumes, ...spec },
});
const twoReplicas = makeDeployment("db", { spec: { replicas: 2, template: buildTemplate("db") } });

async function create(...objects: readonly ApiObject[]): Promise<void> {
  for (const object of objects) {
    const { uid: _uid, resourceVersion: _version, ...metadata } = object.metadata;
    const group = object.apiVersion === "v1" ? "/api/v1" : `/apis/${object.apiVersion}`;
    const place = object.kind === "PersistentVolume" ? group : `${group}/namespaces/default`;
    const reply = await fleet.test.send("POST", `${place}/${object.kind.toLowerCase()}s`, { ...object, metadata });
    expect(reply.status, reply.body.message).toBe(201);
  }
}

const listPods = async () => (await fleet.client.list(podResource)).items;
const findPlace = ({ spec, status }: Pod) =>
  spec.nodeName ?? findCondition(status.conditions, "PodScheduled")?.message ?? "";

/** Waits until both pods have a board, or wait with a reason that matches. Returns these boards and reasons, sorted. */
async function awaitPlaces(reason: RegExp): Promise<readonly string[]> {
  const isDecided = (pod: Pod) => pod.spec.nodeName !== undefined || reason.test(findPlace(pod));
  await fleet.until("both pods are decided", async () => (await listPods()).filter(isDecided).length === 2);
  return (await listPods()).map(findPlace).sort();
}

/** Creates the claim last, so that the scheduler decides on the second pod while the first one's binding is being written. */
async function place(workloads: readonly ApiObject[], claim: ApiObject = makeClaim("data")) {
  await create(...workloads);
  await awaitPlaces(/not found/);
  await create(claim);
  await fleet.until(
    "the claim is bound",
    async () => (await fleet.client.list(persistentVolumeClaimResource)).items[0]?.status.phase === "Bound",
  );
  const [volume] = (await fleet.client.list(persistentVolumeResource)).items;
  return { board: volume?.metadata.labels?.[boardLabel], places: await awaitPlaces(/volume node affinity conflict/) };
}

describe("the pods of a new claim", { timeout: 60_000 }, () => {
  it.each(["ReadWriteOnce", "ReadWriteMany"])("run on its board with %s", async (mode) => {
    const { board, places } = await place([twoReplicas], makeClaim("data", { spec: { accessModes: [mode] } }));
    expect(places).toEqual([board, board]);
  });

  it("run on its board as replicas of a Compose service", async () => {
    const file = 'services: {db: {image: db, volumes: ["data:/data"], deploy: {replicas: 2}}}\nvolumes: {data: {}}';
    const { all } = converted(file, { namespace: "default" });
    const claim = all.find(({ kind }) => kind === "PersistentVolumeClaim");
    const { board, places } = await place(
      all.filter(({ kind }) => kind === "Deployment"),
      claim,
    );
    expect(places).toEqual([board, board]);
  });

  it.each([
    [
      "two Deployments",
      ["b1", "b2"].map((name) => makeDeployment(name, { spec: { template: buildTemplate(name, on(name)) } })),
    ],
    ["a DaemonSet", [makeDaemonSet("db", { spec: { template: buildTemplate("db") } })]],
  ])("wait with the reason if they need another board: %s", async (_, workloads) => {
    const { board, places } = await place(workloads);
    expect(places).toEqual([expect.stringContaining("volume node affinity conflict"), board]);
  });

  it("follow a pod that names its board", async () => {
    const pods = [makePod("one", { spec: { volumes, nodeName: "b2" } }), makePod("two", { spec: { volumes } })];
    expect(await place(pods)).toEqual({ board: "b2", places: ["b2", "b2"] });
  });

  it.each([
    ["b2", "b2"],
    ["a-node-of-another-cluster", "b1"],
  ])("follow a claim that names %s to %s", async (named, board) => {
    const claim = makeClaim("data", { metadata: { annotations: { [selectedNodeAnnotation]: named } } });
    expect(await place([twoReplicas], claim)).toEqual({ board, places: [board, board] });
  });

  it("respect an earlier leader's binding for as long as its pod exists", async () => {
    // The invalid path keeps the claim without a volume.
    await fleet.test.send("POST", "/apis/storage.k8s.io/v1/storageclasses", {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "stuck" },
      provisioner: "bramble.io/local",
      volumeBindingMode: "WaitForFirstConsumer",
      parameters: { path: "relative" },
    });
    await create(
      makeClaim("data", { spec: { storageClassName: "stuck" } }),
      makePod("one", { spec: { volumes, ...on("b2") } }),
    );
    await fleet.until("the first pod is bound", async () => (await listPods())[0]?.spec.nodeName === "b2");
    await fleet.changeLeader();
    await create(makePod("two", { spec: { volumes, ...on("b1") } }));
    expect(await awaitPlaces(/nodes are available/)).toEqual([
      expect.stringContaining("whose volume goes to b2"),
      "b2",
    ]);
    await fleet.client.delete(podResource, { namespace: "default", name: "one" }, {});
    await fleet.until("the second pod is bound", async () => (await listPods())[0]?.spec.nodeName === "b1");
  });

  it("spread if its volume is on an NFS server", async () => {
    const volume = makeVolume("nas", {
      spec: { storageClassName: "local", nfs: { server: "nas.invalid", path: "/db" } },
    });
    const { local: _, ...spec } = volume.spec;
    const shared = { ...volume, spec };
    await create(shared);
    expect((await place([twoReplicas])).places).toEqual(["b1", "b2"]);
  });
});

describe("the pods of a hostPath volume without nodeAffinity", { timeout: 60_000 }, () => {
  async function bindHostPath(mode: string): Promise<void> {
    const shared = { storageClassName: "", accessModes: [mode] };
    const volume = makeVolume("srv", { spec: { ...shared, hostPath: { path: "/srv" } } });
    const { local: _, ...spec } = volume.spec;
    const byHand = { ...volume, spec };
    await create(byHand, makeClaim("data", { spec: shared }));
  }
  const readUsedOn = async () =>
    (await fleet.client.get(persistentVolumeResource, { name: "srv" })).metadata.annotations?.[usedOnAnnotation];
  const readSplit = async () =>
    findCondition(
      (await fleet.client.list(persistentVolumeClaimResource)).items[0]?.status.conditions,
      "bramble.io/Split",
    )?.message;
  const elsewhere = /lack the data of persistentvolume "srv"/;

  it.each(["ReadWriteOnce", "ReadWriteMany"])("run on one board with %s", async (mode) => {
    await create(twoReplicas);
    await awaitPlaces(/not found/);
    await bindHostPath(mode);
    const [board, other] = await awaitPlaces(elsewhere);
    expect(other).toBe(board);
    await fleet.until("the board is recorded", async () => (await readUsedOn()) === board);
  });

  it("stay on its board after the first pod has gone", async () => {
    await bindHostPath("ReadWriteOnce");
    await create(makePod("first", { spec: { volumes, ...on("b2") } }));
    await fleet.until("the board is recorded", async () => (await readUsedOn()) === "b2");
    await fleet.client.delete(podResource, { namespace: "default", name: "first" }, {});
    await fleet.until("the pod has gone", async () => (await listPods()).length === 0);
    await create(makePod("free", { spec: { volumes } }), makePod("pinned", { spec: { volumes, ...on("b1") } }));
    expect(await awaitPlaces(elsewhere)).toEqual([expect.stringContaining("which is on b2"), "b2"]);
  });

  it("spread as the pods of a DaemonSet", async () => {
    await bindHostPath("ReadWriteOnce");
    await create(makeDaemonSet("db", { spec: { template: buildTemplate("db") } }));
    expect(await awaitPlaces(elsewhere)).toEqual(["b1", "b2"]);
    await fleet.until("both boards are recorded", async () => (await readUsedOn()) === "b1,b2");
    expect(await readSplit()).toBeUndefined();
  });

  it("keep running where they are split already, and their claim leads out of that", async () => {
    await bindHostPath("ReadWriteOnce");
    await create(...["b1", "b2"].map((nodeName) => makePod(nodeName, { spec: { volumes, nodeName } })));
    await fleet.until(
      "the claim names both boards",
      async () => (await readSplit())?.includes("on b1 and b2") === true,
    );
    const patch = /-p '(.*)'`/.exec((await readSplit()) ?? "")?.[1] ?? "";
    await fleet.client.mergePatch(persistentVolumeResource, { name: "srv" }, JSON.parse(patch));
    await fleet.until("it names the pod", async () => (await readSplit())?.includes("delete pod b2") === true);
    await fleet.client.delete(podResource, { namespace: "default", name: "b2" }, {});
    await fleet.until("the claim is whole", async () => (await readSplit()) === undefined);
  });
});
