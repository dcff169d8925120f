/** Removals while a board is away, with the real command, API and controllers. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const shop = "/api/v1/namespaces/shop";
const unheard = "Warning: b2 is offline and cannot hear of this yet";
const onB2 = { "kubernetes.io/hostname": "b2" };
const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data", namespace: "shop" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const ofClaim = { persistentVolumeClaim: { claimName: "data" } };
const ofServer = { nfs: { server: "nas", path: "/shop" } };

let fleet: SmallFleet;
let home: string;
beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2", "b3"]);
  home = mkdtempSync(join(tmpdir(), "bramble-removal-"));
  await fleet.pass(500);
});
afterEach(async () => {
  await fleet.stop();
  rmSync(home, { recursive: true });
});

function workload(
  kind: string,
  name: string,
  { volume, nodeSelector }: { volume?: object; nodeSelector?: object } = {},
) {
  const labels = { app: name };
  const mounts = volume && { volumeMounts: [{ name: "data", mountPath: "/data" }] };
  const containers = [{ name: "main", image: "till:1", ...mounts }];
  const pod = { containers, nodeSelector, ...(volume && { volumes: [{ name: "data", ...volume }] }) };
  const metadata = { name, namespace: "shop" };
  if (kind === "Job")
    return { apiVersion: "batch/v1", kind, metadata, spec: { template: { spec: { ...pod, restartPolicy: "Never" } } } };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
  return { apiVersion: "apps/v1", kind, metadata, spec };
}

/** Fails if the command takes more than a minute of the fleet's time. */
function bramble(line: string) {
  const connect = async () => connectionTo(fleet.test.api.asTransport(administrator));
  const untilMs = fleet.test.clock.monotonicMs() + 60_000;
  const meanwhile = async (delayMs: number) => {
    await fleet.pass(delayMs);
    if (fleet.test.clock.monotonicMs() > untilMs) throw new Error("the command hangs");
  };
  return brambleCommand(line, { actions: { connect }, meanwhile });
}

function apply(...items: readonly object[]) {
  writeFileSync(join(home, "all.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  return bramble(`apply -f ${join(home, "all.json")}`);
}

const listPods = async () => (await fleet.client.list(podResource)).items;
const boardsOfPods = async () => (await listPods()).map(({ spec }) => spec.nodeName).sort();
const kindsOnB2 = () => Array.from(fleet.boards.get("b2")?.slice.values() ?? [], ({ kind }) => kind);
const podsRun = (count: number) =>
  fleet.until(`${count} pods run`, async () => (await listPods()).filter(isPodReady).length === count);

async function loseB2(): Promise<void> {
  fleet.boards.get("b2")?.cable.unplug();
  await fleet.pass(15_000);
}

async function bringB2Back(): Promise<void> {
  fleet.boards.get("b2")?.cable.plugInto(fleet.socket);
  await fleet.pass(5_000);
}

it("deletes a namespace, whose volume waits for the board and is not given to the next application", async () => {
  const db = (nodeSelector?: object) =>
    workload("Deployment", "db", { volume: ofClaim, ...(nodeSelector && { nodeSelector }) });
  const job = workload("Job", "count", { nodeSelector: onB2 });
  await apply(namespace, claim, workload("DaemonSet", "till"), db(onB2), job);
  await podsRun(5);
  const [old] = (await fleet.client.list(persistentVolumeResource)).items;
  await loseB2();

  const { code, err } = await bramble("delete namespace shop");
  expect([code, err.split(unheard).length - 1], err).toEqual([0, 1]);
  expect((await fleet.test.get(shop)).status).toBe(404);

  await apply(namespace, claim, workload("DaemonSet", "till"), db());
  await podsRun(3);
  const { items: volumes } = await fleet.client.list(persistentVolumeResource);
  const waiting = volumes.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  expect([volumes.length, waiting.map(({ metadata }) => metadata.uid)]).toEqual([2, [old?.metadata.uid]]);

  await bringB2Back();
  expect(kindsOnB2().filter((kind) => ["Pod", "PersistentVolume"].includes(kind))).toEqual(["Pod"]);
  expect((await fleet.client.list(persistentVolumeResource)).items).toHaveLength(1);
});

it("names a board that dies during the removal of a namespace", async () => {
  await apply(namespace, workload("DaemonSet", "till"));
  await podsRun(3);
  fleet.boards.get("b2")?.cable.unplug();
  expect(await bramble("delete namespace shop")).toMatchObject({ code: 0, err: expect.stringContaining(unheard) });
  expect(await listPods()).toEqual([]);
});

it("keeps a namespace whose pod may still write to a server, says why, and warns each apply", async () => {
  const till = workload("DaemonSet", "till", { volume: ofServer });
  const held = { ...claim, metadata: { ...claim.metadata, finalizers: ["example.com/hold"] } };
  await apply(namespace, till, held);
  await podsRun(3);
  await loseB2();
  const wayOut = "kubectl taint node b2 node.kubernetes.io/out-of-service";
  expect(await bramble("delete namespace shop")).toMatchObject({ code: 1, err: expect.stringContaining(wayOut) });
  expect(JSON.stringify((await fleet.test.get(shop)).body.status.conditions)).toContain(wayOut);
  expect(await boardsOfPods()).toEqual(["b2"]);

  expect((await apply(namespace)).err).toContain("Warning: Namespace shop is being deleted");
  const ending = "namespace shop is being deleted with all its objects";
  expect(await apply(held)).toMatchObject({
    out: expect.stringContaining("unchanged"),
    err: expect.stringContaining(ending),
  });
  const read = { method: "GET", path: `${shop}/persistentvolumeclaims/data`, userAgent: "kubectl/v1.34.1" } as const;
  expect((await fleet.test.api.asTransport(administrator).request(read)).warnings).toEqual([
    expect.stringContaining(ending),
  ]);
  expect((await apply(till)).err).toContain("because it is being terminated");

  const taints = [{ key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }];
  await fleet.client.mergePatch(nodeResource, { name: "b2" }, { spec: { taints } });
  await fleet.until("the pod is gone", async () => (await listPods()).length === 0);
  expect((await bramble("delete namespace shop")).err).toContain("example.com/hold in 1 resource instances");
});

it.each([
  "delete -n shop daemonset till --cascade foreground",
  "delete -n shop app till --yes",
  "delete -n shop pods --all",
])("%s does not wait for the board, whose pod stays on record", async (line) => {
  await apply(namespace, workload("DaemonSet", "till"));
  await podsRun(3);
  await loseB2();
  const { code, err } = await bramble(line);
  expect([code, err.split(unheard).length - 1], err).toEqual([0, 1]);
  const ending = (await listPods()).filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  expect(ending.map(({ spec }) => spec.nodeName)).toEqual(["b2"]);
  await bringB2Back();
  expect((await listPods()).map(({ metadata }) => metadata.uid)).not.toContain(ending[0]?.metadata.uid);
});

it("finishes a foreground deletion when the board dies during it", async () => {
  await apply(namespace, workload("Deployment", "db", { nodeSelector: onB2 }));
  await podsRun(1);
  fleet.boards.get("b2")?.cable.unplug();
  const deleted = await bramble("delete -n shop deployment db --cascade foreground");
  expect(deleted).toMatchObject({ code: 0, err: expect.stringContaining(unheard) });
});

it.each([
  ["", 1, "b2"],
  ["--volumes", 0, "b1"],
])("compose down %s ends, and the next apply starts only on data of its own", async (flags, claims, board) => {
  const file = join(home, "compose.yaml");
  const write = (host: string) =>
    writeFileSync(
      file,
      `name: shop\nservices:\n  db: {image: db, volumes: [db:/db], deploy: {placement: {constraints: [node.hostname == ${host}]}}}\nvolumes: {db: {}}\n`,
    );
  write("b2");
  expect((await bramble(`apply -f ${file}`)).code).toBe(0);
  await podsRun(1);
  await loseB2();
  expect(await bramble(`compose -f ${file} down ${flags}`)).toMatchObject({
    code: 0,
    err: expect.stringContaining(unheard),
  });
  await fleet.pass(2_000);
  expect((await fleet.test.get(`${shop}/persistentvolumeclaims`)).body.items).toHaveLength(claims);
  write(board);
  expect((await bramble(`apply -f ${file}`)).code).toBe(0);
  await fleet.pass(2_000);
  expect((await listPods()).filter(isPodActive).filter(isPodReady)).toHaveLength(1 - claims);
  await bringB2Back();
  await podsRun(1);
  expect(await boardsOfPods()).toEqual([board]);
});
