/** `bramble volume promote --board` with a real API server. The test answers for the leader. */

import { beforeEach, expect, it } from "vitest";
import { type Backup, backupListPath } from "#capabilities/backups/contract/backup-catalogue.ts";
import { copyPlanOrder, createInitialPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { startedEmptyAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";

const core = "/api/v1/namespaces/default";
const volumes = "/api/v1/persistentvolumes";
const copied = ["first", "second"];
let api: TestApi;
let backups: readonly Backup[];

const patch = (path: string, body: object) => api.send("PATCH", path, body, "application/merge-patch+json");
const planOn = (source: string) => copyPlanOrder.entry({ ...createInitialPlan(source), keepers: ["b1"] });

async function addPod(name: string, claims: readonly string[], path?: string, nodeSelector = {}): Promise<void> {
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid: "u", controller: true };
  const used = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const folders = path === undefined ? [] : [{ name: "folder", hostPath: { path } }];
  const volumeMounts = folders.map(({ name }) => ({ name, mountPath: "/data" }));
  const spec = {
    nodeName: "b2",
    nodeSelector,
    volumes: [...used, ...folders],
    containers: [{ name: "a", image: "a", volumeMounts }],
  };
  await api.send("POST", `${core}/pods`, { metadata: { name, ownerReferences: [owner] }, spec });
}

beforeEach(async () => {
  api = await TestApi.open();
  backups = [];
  const schedule = { repository: "/mnt/usb/backups", board: "b1", secretName: "backups" };
  await api.send("POST", "/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec: schedule });
  await api.send("POST", "/api/v1/nodes", {
    metadata: { name: "b1" },
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
  await api.send("POST", "/api/v1/nodes", { metadata: { name: "b2" } });
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  for (const name of [...copied, "alone"]) {
    const spec = { ...storage, volumeName: name, resources: { requests: { storage: "1Mi" } } };
    const { uid } = (await api.send("POST", `${core}/persistentvolumeclaims`, { metadata: { name }, spec })).body
      .metadata;
    await api.send("POST", volumes, {
      metadata: { name, labels: { "bramble.io/board": "b2" }, annotations: planOn("b2") },
      spec: {
        ...storage,
        capacity: { storage: "1Mi" },
        hostPath: { path: "/a" },
        claimRef: { namespace: "default", name, uid },
      },
    });
    await addPod(name, [name]);
  }
  await addPod("stateless", []);
});

function promote(words: string, refused: readonly string[] = [], trial: Trial = {}) {
  const copies = [{ node: "b1", state: "Complete", ageMs: 90_000, isOnline: true }];
  const claims = copied.map((name) => ({ namespace: "default", name, node: "b2", offlineMs: 60_000, copies }));
  const transport = api.api.asTransport(administrator);
  const bodies: Loose = {
    [overviewPath]: { applications: [], attention: [], claims },
    [backupListPath]: { authority: "0f", backups },
  };
  const withOverview: Loose = {
    request: (request: Loose, signal: Loose) =>
      request.path in bodies ? { status: 200, body: bodies[request.path] } : transport.request(request, signal),
  };
  return brambleCommand(`volume promote ${words}`, {
    ...trial,
    actions: { connect: async () => connectionTo(withOverview) },
    async meanwhile() {
      for (const { metadata } of (await api.get(volumes)).body.items) {
        if (metadata.annotations["bramble.io/promote-to"] === undefined) continue;
        const board = refused.includes(metadata.name) ? "b2" : "b1";
        const annotations = { ...planOn(board), "bramble.io/promote-to": null };
        await patch(`${volumes}/${metadata.name}`, {
          metadata: { labels: { "bramble.io/board": board }, annotations },
        });
      }
    },
  });
}

const listPods = async () => (await api.get(`${core}/pods`)).body.items.map(({ metadata }: Loose) => metadata.name);

it("shows what is lost and what is left, and changes nothing without consent", async () => {
  const { code, out } = await promote("--board b2");
  expect(out).toContain(
    "default/first (first): from the copies on b1, 90 seconds old. Lost: the changes of the 30 seconds before",
  );
  expect(out).toMatch(
    /left as they are:\n.*default\/alone \(alone\): there is no complete copy of alone; no backup has/,
  );
  expect([code, await listPods()]).toEqual([1, ["alone", "first", "second", "stateless"]]);
});

it("goes on past an application that fails, and does the rest when it is run again", async () => {
  const failed = await promote("--board b2 --yes", ["first"]);
  expect(failed).toMatchObject({ code: 1, err: expect.stringContaining("Failed: the claim default/first: ") });
  expect(await listPods()).toEqual(["alone", "first"]);
  const again = await promote("--board b2 --yes");
  expect(again).toMatchObject({ code: 0, out: expect.stringContaining("bramble boards add USER@HOST --replaces b2") });
  expect(again.out).not.toContain("default/second");
  expect(await listPods()).toEqual(["alone"]);
});

/** `afterMs` counts from the creation of the namespace. */
async function buildBackup(id: string, afterMs: number, keys: readonly string[]): Promise<Backup> {
  const timeMs = Date.parse((await api.get(core)).body.metadata.creationTimestamp) + afterMs;
  const claims = keys.map((claim) => ({ claim, snapshot: id, files: 1, bytes: 1 }));
  return { id, timeMs, fleet: "home", authority: "0f", schedule: "nightly", claims, groups: [[...keys]] };
}

it.each([
  [30_000, /\(first\): on b1, from the backup 0000000a .* The copies are older \(90 seconds\)/],
  [600_000, /\(first\): from the copies on b1, 90 seconds old.* The last backup is 10 minutes old/],
])("takes the newer of the copies and a backup that is %i ms old, and names the other", async (ageMs, line) => {
  const backup = await buildBackup("0000000a", 1_000, ["default/first"]);
  backups = [backup];
  expect((await promote("--board b2 --to b1", [], { nowMs: backup.timeMs + ageMs })).out).toMatch(line);
});

it("names the backup of an application that is tied to the lost board", async () => {
  await addPod("tied", ["alone"], undefined, { "kubernetes.io/hostname": "b2" });
  backups = [await buildBackup("0000000a", 1_000, ["default/alone"])];
  const { out } = await promote("--board b2 --to b1 --yes");
  expect(out).toMatch(/the backup 0000000a has its data.* runs only on b2.* or replace b2/);
  expect(out).not.toContain("Some data is only on");
});

it("gives the users of a namespace no backup of a deleted one of that name", async () => {
  backups = [await buildBackup("0000000a", -60_000, ["default/alone"])];
  const { out } = await promote("--board b2 --to b1");
  expect(out).toMatch(/left as they are:\n.*default\/alone \(alone\): .*0000000a.* older than the namespace/);
});

it("takes a claim and its folder from one backup, and names a newer one that lacks the folder", async () => {
  await addPod("writer", ["first"], "/srv/first");
  backups = [
    await buildBackup("0000000b", 2_000, ["default/first"]),
    await buildBackup("0000000a", 1_000, ["default/first", "b2:/srv/first"]),
  ];
  const { out, err } = await promote("--board b2 --to b1");
  expect(out).toMatch(/\(first\): on b1, from the backup 0000000a .* because the folder \/srv\/first has no copy/);
  expect(err).toMatch(/the backup 0000000b of .* has newer data of default\/first/);
});

it("knows the folder of an application that has no pod, as after the board was removed", async () => {
  const volumes = [
    { name: "claim", persistentVolumeClaim: { claimName: "first" } },
    { name: "folder", hostPath: { path: "/srv/first" } },
  ];
  const containers = [{ name: "a", image: "a", volumeMounts: [{ name: "folder", mountPath: "/data" }] }];
  const template = { metadata: { labels: { app: "shop" } }, spec: { volumes, containers } };
  await api.send("POST", "/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name: "shop" },
    spec: { selector: { matchLabels: { app: "shop" } }, template },
  });
  backups = [await buildBackup("0000000a", 1_000, ["default/first", "b2:/srv/first"])];
  expect((await promote("--board b2 --to b1")).out).toContain("default/shop (first): on b1, from the backup 0000000a");
});

it("says how an application goes on without a folder that no backup has", async () => {
  await addPod("writer", ["first"], "/srv/first");
  const { out } = await promote("--board b2");
  expect(out).toMatch(/`bramble volume promote first -n default`.*no backup has first and \/srv\/first/);
});

it("leaves an application alone that another command has recovered while this one asked", async () => {
  backups = [await buildBackup("0000000a", 1_000, ["default/alone"])];
  async function ask(): Promise<boolean> {
    await patch(`${volumes}/alone`, { metadata: { labels: { "bramble.io/board": "b1" }, annotations: planOn("b1") } });
    return true;
  }
  const { code, out } = await promote("--board b2 --to b1", [], { ask });
  expect([code, (await api.get(`${core}/persistentvolumeclaims/alone`)).body.spec.operation]).toEqual([0, undefined]);
  expect(out).toContain("default/alone no longer waits for b2");
});

it("says that a board which only has a fault can be repaired without loss", async () => {
  const conditions = [{ type: "Ready", status: "False", message: "the container engine does not answer" }];
  await patch("/api/v1/nodes/b2/status", { status: { conditions } });
  expect((await promote("--board b2")).err).toMatch(/b2 is not ready \(the container engine .*nothing is lost/);
  expect((await promote("--board b2 --to b2")).err).toContain("b2 is not ready (the container engine does not answer)");
});

it("takes no board for lost that lacks only one claim, and names the restore of all from one moment", async () => {
  await addPod("writer", ["alone", "first"]);
  await patch("/api/v1/nodes/b2/status", { status: { conditions: [{ type: "Ready", status: "True" }] } });
  const conditions = [{ type: "bramble.io/DataMissing", status: "True" }];
  await patch(`${core}/persistentvolumeclaims/alone/status`, { status: { conditions } });
  backups = [await buildBackup("0000000a", 1_000, ["default/alone", "default/first"])];
  const { out, err } = await promote("--board b2");
  expect(out).toContain("from the backup 0000000a");
  expect(out + err).not.toMatch(/without b2|If b2 returns|another board/);
  expect(err).toContain("`bramble backup restore claim alone -n default`");
});

it.each([
  ["--board b1", "b1 is online and has its data"],
  ["--board b9", "the fleet has no board b9"],
  ["first --board b2", "name either a claim, or a board"],
])("refuses %s", async (words, message) => {
  expect((await promote(words)).err).toContain(message);
});

it("starts an application without any data empty only after a question of its own", async () => {
  const readMark = async () =>
    (await api.get(`${core}/persistentvolumeclaims/alone`)).body.metadata.annotations?.[startedEmptyAnnotation];
  expect((await promote("--board b2 --to b1 --yes")).out).toContain("add --start-empty");
  expect(await readMark()).toBeUndefined();
  await promote("--board b2 --to b1 --yes --start-empty");
  expect(await readMark()).toBeDefined();
});
