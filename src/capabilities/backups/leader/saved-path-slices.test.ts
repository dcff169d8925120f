import { afterEach, beforeEach, expect, it } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { savedPathSlices } from "./saved-path-slices.ts";

let api: TestApi;
let ending: AbortController;

beforeEach(async () => {
  api = await TestApi.open();
  ending = new AbortController();
  const schedules = "/apis/bramble.io/v1/backupschedules";
  const spec = { repository: "/mnt/usb", board: "b1", secretName: "backups", hostPaths: ["/srv"] };
  await api.send("POST", schedules, { metadata: { name: "nightly" }, spec });
  const hostPaths = [
    { board: "shed", path: "/srv/data", time: "2026-01-01T00:00:00Z", bytes: 9 },
    { board: "shed", path: "/srv/empty", time: "2026-01-01T00:00:00Z", bytes: 0 },
  ];
  await api.send("PATCH", `${schedules}/nightly/status`, { status: { hostPaths } }, "application/merge-patch+json");
});
afterEach(() => ending.abort());

async function createPod(nodeName: string, ownerKind: string): Promise<void> {
  const ownerReferences = [{ apiVersion: "apps/v1", kind: ownerKind, name: "app", uid: "1", controller: true }];
  const volumes = ["data", "empty"].map((name) => ({ name, hostPath: { path: `/srv/${name}` } }));
  await api.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: nodeName, ownerReferences },
    spec: { nodeName, volumes, containers: [{ name: "app", image: "app" }] },
  });
}

async function readSavedPaths(board: string): Promise<unknown[]> {
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  let isTouched = false;
  const touchAll = () => {
    isTouched = true;
  };
  const hooks = savedPathSlices({
    ...environment,
    client,
    informers,
    links: { send() {} },
    touch() {},
    touchAll,
    addHeldPod() {},
  });
  void informers.run(ending.signal);
  const pods = informers.for(podResource).cache;
  await eventually("the objects are read", () => isTouched && pods.size > 0);
  const own = Array.from(pods.values()).filter(({ spec }) => spec.nodeName === board);
  return (hooks.objectsFor?.(board, own, () => []) ?? []).flatMap((object: Loose) => object.paths);
}

const saved = { path: "/srv/data", board: "shed", schedule: "nightly" };

it("names the saved paths with data to their board, and to the board to which their pod has gone", async () => {
  await createPod("attic", "ReplicaSet");
  expect(await readSavedPaths("attic")).toEqual([saved]);
  await createPod("shed", "DaemonSet");
  expect(await readSavedPaths("shed")).toEqual([saved]);
});

it("lets a DaemonSet's pod and a further replica begin empty on another board", async () => {
  await createPod("attic", "DaemonSet");
  expect(await readSavedPaths("attic")).toEqual([]);
  await createPod("shed", "ReplicaSet");
  await createPod("van", "ReplicaSet");
  expect(await readSavedPaths("van")).toEqual([]);
});

it("lets a BoardJob begin empty on another board", async () => {
  await createPod("attic", "BoardJob");
  expect(await readSavedPaths("attic")).toEqual([]);
});
