/** The claims that each board has of a global service's volume, with the real controllers and scheduler. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

let fleet: SmallFleet;

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  await fleet.pass(500);
});
afterEach(() => fleet.stop());

async function upgrade(
  board: string,
  annotations: Record<string, string> = { "bramble.io/former-folders": "" },
): Promise<void> {
  fleet.boards.get(board)?.reportNode({}, annotations, declaredFeatures);
  await fleet.pass(200);
}

/** With `isFormer`, the template is that of release 0.9.0. */
async function apply(image: string, { isFormer = false, project = "shop" } = {}): Promise<void> {
  const file = `name: ${project}\nservices: {db: {image: "${image}", volumes: [data:/data], deploy: {mode: global}}}\nvolumes: {data: }`;
  const set = converted(file, { namespace: "default" }).find("DaemonSet", "db");
  if (isFormer) {
    const hostPath = { path: "/var/lib/bramble-compose/default/data", type: "DirectoryOrCreate" };
    set.spec.template.spec.volumes = [{ name: "data", hostPath }];
    set.spec.template.metadata.annotations = undefined;
  }
  const path = "/apis/apps/v1/namespaces/default/daemonsets/db?fieldManager=test";
  const reply = await fleet.test.send("PATCH", path, set, "application/apply-patch+yaml");
  expect(reply.status, reply.body.message).toBeLessThan(300);
}

const pods = async () => (await fleet.client.list(podResource, { namespace: "default" })).items;
const claims = async () => (await fleet.client.list(persistentVolumeClaimResource)).items;
const volumes = async () => (await fleet.client.list(persistentVolumeResource)).items;

async function waitForPods(...expected: string[]): Promise<void> {
  const describe = async () =>
    (await pods())
      .filter(({ status }) => status.phase === "Running")
      .map((pod) => [pod.spec.nodeName, pod.spec.containers[0]?.image, ...claimsOfPod(pod).map(({ name }) => name)])
      .map((words) => words.join(" "))
      .sort();
  await fleet.until(`${expected}`, async () => `${await describe()}` === `${expected}`);
}

it("gives each board its own claim, which updates and a renamed project keep, and then writes nothing", async () => {
  await upgrade("b1");
  await apply("db:1");
  await fleet.pass(2_000);
  expect(await volumes()).toHaveLength(1);
  await upgrade("b2");
  await fleet.until("both boards have a volume", async () => (await volumes()).length === 2);
  await waitForPods("b1 db:1 data.b1", "b2 db:1 data.b2");
  await fleet.changeLeader();
  await apply("db:2", { project: "store" });
  await waitForPods("b1 db:2 data.b1", "b2 db:2 data.b2");
  expect((await claims()).map(({ metadata, status }) => [metadata.labels, status.phase])).toEqual(
    ["b1", "b2"].map((board) => [
      { "bramble.io/own-board": board, "bramble.io/compose-project": "default.store" },
      "Bound",
    ]),
  );
  await fleet.pass(2_000);
  const { transactions } = fleet.test.store;
  await fleet.pass(20_000);
  expect(fleet.test.store.transactions).toBe(transactions);
});

it("takes no board for broken while its claim is being created", async () => {
  for (const board of ["b1", "b2"]) await upgrade(board);
  await apply("db:1");
  await waitForPods("b1 db:1 data.b1", "b2 db:1 data.b2");
  await fleet.pass(2_000);
  const { items } = (await fleet.test.get("/api/v1/namespaces/default/events")).body;
  expect(items.filter(({ type }: { type: string }) => type === "Warning")).toEqual([]);
  expect((await fleet.client.list(daemonSetResource)).items[0]?.status.boards?.broken).toBeUndefined();
});

it("gives a running pod of 0.9.0 the claim once its board has taken the folder over", async () => {
  await apply("db:1", { isFormer: true });
  await waitForPods("b1 db:1", "b2 db:1");
  const uids = (await pods()).map(({ metadata }) => metadata.uid);
  await upgrade("b1", { "bramble.io/former-folders": "default" });
  await fleet.until("b1 has a volume", async () => (await volumes()).length > 0);
  await fleet.pass(2_000);
  const [volume] = await volumes();
  const { name = "" } = volume?.metadata ?? {};
  expect(volume?.spec.local?.path).toBe(`/var/lib/bramble-compose/default/${name}`);
  await waitForPods("b1 db:1", "b2 db:1");

  await upgrade("b1", { "bramble.io/volumes": JSON.stringify({ created: [name] }) });
  await waitForPods("b1 db:1 data.b1", "b2 db:1");
  expect((await pods()).map(({ metadata }) => metadata.uid)).toEqual(uids);
  expect(await claims()).toHaveLength(1);
});

it("keeps the pod of a board that cannot say where its data is, until that is upgraded", async () => {
  await apply("db:1", { isFormer: true });
  await waitForPods("b1 db:1", "b2 db:1");
  await upgrade("b1");
  // A voter of 0.9.0 has dropped the list.
  await upgrade("b2", {});
  await apply("db:2");
  await waitForPods("b1 db:2 data.b1", "b2 db:1");
  await fleet.pass(15_000);
  await waitForPods("b1 db:2 data.b1", "b2 db:1");
  await upgrade("b2", { "bramble.io/former-folders": "default" });
  await waitForPods("b1 db:2 data.b1", "b2 db:2 data.b2");
});

it("takes the folders of a stopped service over", async () => {
  await apply("db:1", { isFormer: true });
  const stop = { spec: { template: { spec: { nodeSelector: { "bramble.io/stopped": "true" } } } } };
  await fleet.client.mergePatch(daemonSetResource, { namespace: "default", name: "db" }, stop);
  await fleet.until("no pod is left", async () => (await pods()).length === 0);
  await upgrade("b1", { "bramble.io/former-folders": "default" });
  await upgrade("b2");
  await fleet.pass(2_000);
  expect((await volumes()).map(({ spec }) => spec.claimRef?.name)).toEqual(["data.b1"]);
});

it("does not begin empty on a new card if a backup has the board's folder", async () => {
  const body = { metadata: { name: "nightly" }, spec: { repository: "/mnt/usb", board: "b1", secretName: "backup" } };
  const path = "/apis/bramble.io/v1/backupschedules";
  expect((await fleet.test.send("POST", path, body)).status).toBe(201);
  const hostPaths = [{ board: "b2", path: "/var/lib/bramble-compose/default/data", time: "2026-01-01T00:00:00Z" }];
  await fleet.test.send("PATCH", `${path}/nightly/status`, { status: { hostPaths } }, "application/merge-patch+json");
  for (const board of ["b1", "b2"]) await upgrade(board);
  for (const board of fleet.boards.values()) board.statusOf = () => ({ phase: "Pending" });
  await apply("db:1");
  await fleet.until("both boards have a volume", async () => (await volumes()).length === 2);
  const missing = (await volumes()).filter(({ metadata }) => metadata.annotations?.["bramble.io/created"]);
  expect(missing.map(({ spec }) => spec.claimRef?.name)).toEqual(["data.b2"]);
});

it("lets no other change of a pod's volumes pass", async () => {
  await apply("db:1", { isFormer: true });
  await waitForPods("b1 db:1", "b2 db:1");
  const [pod] = (await pods()).filter(({ spec }) => spec.nodeName === "b1");
  const patch = { spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data.b2" } }] } };
  await expect(fleet.client.mergePatch(podResource, pod?.metadata ?? { name: "" }, patch)).rejects.toThrow(
    "pod updates may not change",
  );
});
