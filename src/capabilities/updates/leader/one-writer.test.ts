/** Updates of applications with data, with the real API, scheduler and controllers. The tests answer for the board `b2`. */
import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { keepOrderAnnotation, readKeepOrder } from "#capabilities/volumes/contract/keep-order.ts";
import { contentVersion } from "#lib/content-version.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { UpdateFleet } from "#test/support/capabilities/updates/leader/update-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { makeClaim, makeDaemonSet, makeDeployment, makeStatefulSet } from "#test/support/client/objects.ts";
import { imageUpdateResource } from "../contract/image-update.ts";

const apps = "/apis/apps/v1/namespaces/default";
const patchType = "application/strategic-merge-patch+json";
const claim = { persistentVolumeClaim: { claimName: "data" } };
const database = { namespace: "default", name: "db" };
const slowly = { timeout: 180_000 };

type Make = typeof makeDeployment | typeof makeDaemonSet | typeof makeStatefulSet;

/** Starts version 1.0.0 on `b2`. */
async function startDatabase(fleet: UpdateFleet, make: Make = makeDeployment, spec = {}, volume: object = claim) {
  const { client } = fleet;
  const { test, boards } = fleet.rollouts.small;
  /** At each start of a pod on `b2`, the number of pods there. Terminating pods count. */
  const writers: number[] = [];
  const board = boards.get("b2") ?? expect.unreachable();
  const { statusOf } = board;
  board.statusOf = (pod) => {
    writers.push([...board.slice.values()].filter(({ kind }) => kind === "Pod").length);
    return statusOf(pod);
  };
  await fleet.push("1.0.0");
  const metadata = { uid: undefined, resourceVersion: undefined };
  await client.create(persistentVolumeClaimResource, makeClaim("data", { metadata }));
  const pod = {
    nodeSelector: { "kubernetes.io/hostname": "b2" },
    containers: [{ name: "main", image: fleet.nameImage("1.0.0"), volumeMounts: [{ name: "v", mountPath: "/data" }] }],
    volumes: [{ name: "v", ...volume }],
  };
  const template = { metadata: { labels: { app: "db" } }, spec: pod };
  const workload = make("db", { metadata, spec: { ...spec, template } });
  const path = `${apps}/${workload.kind.toLowerCase()}s/db`;
  const created = await test.send("POST", path.replace(/\/db$/, ""), workload);
  await fleet.waitUntil(async () => (await fleet.rollouts.pods()).some(isPodReady));
  const listVolumes = async () => (await client.list(persistentVolumeResource)).items;
  const report = (content: object) => {
    const annotations = { "bramble.io/volumes": JSON.stringify(content) };
    return client.mergePatch(nodeResource, { name: "b2" }, { metadata: { annotations } });
  };
  await report({ created: (await listVolumes()).map((each) => each.metadata.name) });
  await fleet.rollouts.small.pass(200);
  const findState = async () => (await client.list(imageUpdateResource)).items[0];
  const findOffer = async () => (await findState())?.status.containers?.[0]?.newer?.[0];
  const findOrder = async () => (await listVolumes()).map(readKeepOrder)[0];
  let update: string | undefined;
  return {
    writers,
    warnings: created.warnings ?? [],
    findState,
    findOffer,
    findOrder,
    setMode: (mode: string) =>
      test.send("PATCH", path, { metadata: { annotations: { "bramble.io/updates": mode } } }, patchType),
    waitForMessage: (text: string) => fleet.waitUntil(async () => ((await findOffer())?.message ?? "").includes(text)),
    async answer(state: string, more: object = {}) {
      update = (await findOrder())?.update ?? update;
      await report({ kept: [{ volume: (await listVolumes())[0]?.metadata.name, update, state, ...more }] });
    },
    run(line: string, meanwhile = async () => {}) {
      const connect = async () => connectionTo(test.api.asTransport(administrator));
      const step = () => fleet.waitUntil(async () => true).then(meanwhile);
      return brambleCommand(line, { actions: { connect }, meanwhile: step });
    },
  };
}

it.each<[string, Make, object]>([
  ["Deployment", makeDeployment, {}],
  ["DaemonSet", makeDaemonSet, { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }],
  ["StatefulSet", makeStatefulSet, {}],
])("has a %s's data kept, and ends its writer before the update and the undo", slowly, async (_, make, spec) => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet, make, spec);
  fleet.broken.add(await fleet.push("1.0.1"));
  await db.setMode("patch");
  await db.waitForMessage("b2 is copying the data of the claim data");
  await fleet.changeLeader();
  await fleet.passHours(1);
  expect(db.writers).toEqual([1]);
  await db.answer("prepared");
  // The first version, the broken update, and its undo.
  await fleet.waitUntil(async () => db.writers.length >= 3 && (await db.findOffer())?.state === "Undone");
  expect(db.writers).toEqual([1, 1, 1]);
  expect(await db.findOrder()).toBeUndefined();
  await db.answer("offered", { entry: "0000000a" });
  await fleet.waitUntil(async () => (await db.findState())?.status.data?.undo !== undefined);
  expect((await db.run("image updates")).out).toContain("`bramble volume trash restore 0000000a --replace`");
});

it("lets the command order an update, which stays ordered until the board has kept the data", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  await fleet.push("1.0.1");
  await db.setMode("notify");
  await fleet.waitUntil(async () => (await db.findOffer()) !== undefined);
  const answerOrder = async () => void ((await db.findOrder()) && (await db.answer("prepared")));
  expect(await db.run("image update deployment/db", answerOrder)).toMatchObject({ code: 0 });
  await fleet.waitUntil(async () => db.writers.length === 2 && (await db.findState())?.spec.request === undefined);
  const [pod] = await fleet.rollouts.pods();
  expect(pod?.metadata.annotations?.["bramble.io/taken-updates"]).toContain((await db.findOrder())?.update);
  await db.answer("kept");
  await fleet.waitUntil(async () => (await db.findOrder()) === undefined);
  expect(db.writers).toEqual([1, 1]);
});

it("gives each attempt its own ID, and says if the board has lost the kept data", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  await fleet.rollouts.setPolicy({ stages: [{ name: "all", waitSeconds: 1 }], deadlineSeconds: 10 });
  const annotations = { "bramble.io/rollout-policy": "careful" };
  await fleet.client.mergePatch(deploymentResource, database, { metadata: { annotations } });
  fleet.unfetchable.add(await fleet.push("1.0.1"));
  await db.setMode("patch");
  await db.waitForMessage("is copying");
  const first = await db.findOrder();
  await db.answer("prepared");
  await fleet.waitUntil(async () => db.writers.length === 2);
  await db.answer("kept");
  await db.waitForMessage("is tried again");
  await db.answer("stayed");
  fleet.unfetchable.clear();
  fleet.clock.advance(86_400_000);
  await fleet.waitUntil(async () => (await db.findOrder()) !== undefined);
  expect(await db.findOrder()).not.toEqual(first);
  await db.waitForMessage("is copying");
  expect((await db.findState())?.status.data?.undo).toContain("the trash no longer has the data");
  await db.answer("prepared");
  await fleet.waitUntil(async () => db.writers.length === 4);
  await db.answer("lost");
  await fleet.waitUntil(async () => (await db.findOrder()) === undefined);
});

it("goes on with the order of a leader of 0.8.0, unless an earlier attempt has used its ID", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  const digest = await fleet.push("1.0.1");
  await db.setMode("patch");
  await db.waitForMessage("is copying");
  const { uid } = (await fleet.client.get(deploymentResource, database)).metadata;
  const update = contentVersion([uid, [["main", fleet.nameImage("1.0.0"), digest]]]);
  const [volume] = (await fleet.client.list(persistentVolumeResource)).items;
  const metadata = { annotations: { [keepOrderAnnotation]: `deployment.db/${update}` } };
  await fleet.client.mergePatch(persistentVolumeResource, { name: volume?.metadata.name ?? "" }, { metadata });
  await fleet.changeLeader();
  await fleet.passHours(1);
  expect((await db.findOrder())?.update).toBe(update);
  await db.answer("kept");
  await fleet.waitUntil(async () => (await db.findOrder())?.update !== update);
  await fleet.passHours(1);
  expect(db.writers).toEqual([1]);
});

it("waits without room, and goes on after the command that it names", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  await fleet.push("1.0.1");
  await db.setMode("patch");
  await db.waitForMessage("is copying");
  await db.answer("failed", { problem: "no room" });
  await db.waitForMessage("b2 cannot keep the data of the claim data: no room");
  const looks = fleet.looks.length;
  await fleet.passHours(1);
  expect(fleet.looks.length - looks).toBeLessThanOrEqual(1);
  const { code, err } = await db.run("image update deployment/db");
  expect([code, db.writers]).toEqual([1, [1]]);
  expect(await db.run(/`bramble (.*?)`/.exec(err)?.[1] ?? "")).toMatchObject({ code: 0 });
  await fleet.waitUntil(async () => db.writers.length === 2);
  expect([db.writers, await db.findOrder()]).toEqual([[1, 1], undefined]);
});

it("ends the writer of a host path first, and says that its data is not kept", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet, makeDeployment, {}, { hostPath: { path: "/srv/db" } });
  await fleet.push("1.0.1");
  await db.setMode("notify");
  await fleet.waitUntil(async () => (await db.findOffer()) !== undefined);
  expect((await db.run("image update deployment/db")).err).toContain("earlier data in the host path /srv/db");
  await fleet.waitUntil(async () => db.writers.length === 2);
  expect(db.writers).toEqual([1, 1]);
});

it("withdraws its order when updates are switched off", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  await fleet.push("1.0.1");
  await db.setMode("patch");
  await db.waitForMessage("is copying");
  expect(await db.findOrder()).toBeDefined();
  await db.setMode("off");
  await fleet.waitUntil(async () => (await db.findOrder()) === undefined);
  expect(db.writers).toEqual([1]);
});

it("holds an update while the writer's board is offline", slowly, async () => {
  await using fleet = await UpdateFleet.start();
  const db = await startDatabase(fleet);
  await fleet.push("1.0.1");
  fleet.rollouts.small.boards.get("b2")?.cable.unplug();
  await fleet.waitUntil(async () => !isNodeReady(await fleet.client.get(nodeResource, { name: "b2" })));
  await db.setMode("patch");
  await fleet.waitUntil(async () => (await db.findOffer()) !== undefined);
  expect(await db.findOffer()).toMatchObject({ state: "Waiting", message: expect.stringContaining("b2 is offline") });
});
