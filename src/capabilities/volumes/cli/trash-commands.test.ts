/** The commands for the trash against a real API, whose leader only carries out operations. The test answers for the board. */

import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { leadOrders, passTime } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { createInitialPlan } from "../contract/copy-plan.ts";
import { serializeClaimMetadata } from "../contract/volume-origin.ts";

const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
const volumes = "/api/v1/persistentvolumes";
const beginWith = "bramble.io/begin-with";
const origin = { namespace: "default", claim: "notes" };
const trashed = { id: "0000000a", name: "pvc-1", origin, reason: "deleted", keepMs: 1 };
let fleet: TestApi;
let term: AbortController;
let answered: string[];
let backlogOrders: string[];

const patch = (path: string, body: object) => fleet.send("PATCH", path, body, "application/merge-patch+json");
const annotate = (path: string, annotations: object) => patch(path, { metadata: { annotations } });
const report = (content: object) => annotate("/api/v1/nodes/b1", { "bramble.io/volumes": JSON.stringify(content) });

beforeEach(async () => {
  fleet = await TestApi.open();
  backlogOrders = [];
  answered = [];
  term = new AbortController();
  leadOrders(fleet, term.signal);
  for (const name of ["b1", "b2"]) {
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name } });
    await patch(`/api/v1/nodes/${name}/status`, {
      status: { conditions: [{ type: "Ready", status: "True" }] },
    });
  }
  await report({ trash: [trashed] });
});

afterEach(() => term.abort(new Error("the test has ended")));

/** The board b1 carries out its orders, and those of volumes are then removed. */
async function answer(): Promise<void> {
  await passTime(fleet, 500);
  const { annotations } = (await fleet.get("/api/v1/nodes/b1")).body.metadata;
  if (annotations["bramble.io/discard"]?.includes(trashed.id)) await report({});
  if (annotations[beginWith] !== undefined) {
    backlogOrders.push(annotations[beginWith]);
    await report({});
  }
  for (const { metadata } of (await fleet.get(volumes)).body.items) {
    const id = metadata.annotations?.[beginWith];
    if (id === undefined) continue;
    answered.push(`${metadata.name} ${id}`);
    await annotate(`${volumes}/${metadata.name}`, { [beginWith]: null });
  }
}

function run(line: string) {
  const api = fleet.api.asTransport(administrator);
  return brambleCommand(`volume ${line}`, { actions: { connect: async () => connectionTo(api) }, meanwhile: answer });
}

/** A claim whose data is missing. */
async function addClaim(
  path: string,
  annotations: object = {},
  { name = "notes", volume = "pv", board = "b1" } = {},
): Promise<void> {
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  const onBoard = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [board] }] };
  await fleet.send("POST", volumes, {
    metadata: { name: volume, labels: { "bramble.io/board": board }, annotations },
    spec: {
      ...storage,
      capacity: { storage: "1Gi" },
      local: { path },
      claimRef: { namespace: "default", name },
      nodeAffinity: { required: { nodeSelectorTerms: [onBoard] } },
    },
  });
  await fleet.send("POST", claims, {
    metadata: { name },
    spec: { ...storage, volumeName: volume, resources: { requests: { storage: "1Gi" } } },
  });
  const conditions = [{ type: "bramble.io/DataMissing", status: "True" }];
  await patch(`${claims}/${name}/status`, { status: { conditions } });
}

/** A pod uses `notes` together with `logs`, which is on that board. */
async function addSibling(board: string): Promise<void> {
  await addClaim("pv-logs", {}, { name: "logs", volume: "pv-logs", board });
  const used = ["notes", "logs"].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  await fleet.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "app" },
    spec: { volumes: used, containers: [{ name: "a", image: "a" }] },
  });
}

it("a restore replaces the data of a volume that names the whole path of its board's own disk", async () => {
  await addClaim("/var/lib/bramble/volumes/pv");
  expect(await run("trash restore notes --replace")).toMatchObject({ code: 0, err: "" });
});

it("a restore of data from before an update returns all claims of that update, and no others", async () => {
  const kept = [
    ["0000000a", "notes", "a1"],
    ["0000000b", "logs", "a1"],
    ["0000000c", "logs", "a0"],
  ].map(([id, claim, update]) => ({ ...trashed, id, name: `pv-${claim}`, origin: { ...origin, claim }, update }));
  for (const name of ["notes", "logs"]) await addClaim(`pv-${name}`, {}, { name, volume: `pv-${name}` });
  await report({ trash: kept });
  expect(await run("trash restore 0000000a --replace")).toMatchObject({ code: 0, err: "" });
  expect(answered.sort()).toEqual(["pv-logs 0000000b", "pv-notes 0000000a"]);
});

it.each(["trash restore notes --replace", "start-empty notes"])(
  "volume %s changes nothing while the plan of copies cannot be read",
  async (line) => {
    await addClaim("pv", { "bramble.io/copy-plan": '{"stage": "later"}' });
    expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining("damaged or from a later release") });
  },
);

it("no claim starts empty while a keeper's report cannot be read", async () => {
  await addClaim("pv", { "bramble.io/copy-plan": JSON.stringify({ ...createInitialPlan("b1"), keepers: ["b2"] }) });
  await annotate("/api/v1/nodes/b2", { "bramble.io/volume-copies": "{" });
  const { code, err } = await run("start-empty notes");
  expect([code, err]).toEqual([1, expect.stringContaining("b2 may have a copy")]);
  expect(await run("start-empty notes --force")).toMatchObject({ code: 0 });
});

it("start-empty asks for a board if the volume's own was removed", async () => {
  await addClaim("pv");
  await fleet.send("DELETE", "/api/v1/nodes/b1");
  expect((await run("start-empty notes")).err).toContain("--to");
});

it("the trash is emptied although a killed command has left its order", async () => {
  await annotate("/api/v1/nodes/b1", { "bramble.io/discard": "0000000b" });
  expect(await run("trash empty --yes")).toMatchObject({ code: 0, err: "" });
});

it("a restored clone takes its manifest again, whose data source cannot be changed", async () => {
  const dataSource = { kind: "PersistentVolumeClaim", name: "original" };
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, dataSource };
  const clone = (await fleet.send("POST", claims, { metadata: { name: "notes", namespace: "default" }, spec })).body;
  await patch(`${claims}/notes`, { metadata: { finalizers: null } });
  await fleet.send("DELETE", `${claims}/notes`);
  await report({
    trash: [{ ...trashed, origin: { ...origin, ...JSON.parse(serializeClaimMetadata(clone) ?? "{}") } }],
  });
  expect(await run("trash restore notes")).toMatchObject({ code: 0 });
  expect((await patch(`${claims}/notes`, { spec })).body).toMatchObject({ kind: "PersistentVolumeClaim" });
});

it("a restore says that a deleted claim reaches the trash only after its pods", async () => {
  await report({});
  await addClaim("pv");
  await patch(`${claims}/notes`, { metadata: { finalizers: ["kubernetes.io/pvc-protection"] } });
  await fleet.send("DELETE", `${claims}/notes`);
  expect((await run("trash restore notes")).err).toContain("still being deleted");
});

it("a restore names the retained volume that has the data, which is neither in the trash nor stray", async () => {
  await report({});
  await addClaim("pv");
  await patch(`${claims}/notes`, { metadata: { finalizers: null } });
  await fleet.send("DELETE", `${claims}/notes`);
  await patch(`${volumes}/pv/status`, { status: { phase: "Released" } });
  expect((await run("trash restore notes")).err).toContain(
    `bramble patch pv pv -p '{"spec": {"claimRef": {"uid": null}}}'`,
  );
});

it("a restore offers the copy in another trash while the volume's board is offline", async () => {
  const copy = { ...trashed, id: "0000000c", isCopy: true };
  await annotate("/api/v1/nodes/b2", { "bramble.io/volumes": JSON.stringify({ trash: [copy] }) });
  await patch("/api/v1/nodes/b1/status", { status: { conditions: [{ type: "Ready", status: "Unknown" }] } });
  expect((await run("trash restore notes")).err).toContain("`bramble volume trash restore 0000000c`");
});

it.each([
  ["b1", ""],
  ["b2", expect.stringContaining("`bramble volume move notes -n default --to b2`")],
])("a restore on b1 tells whether its pods can start, whose other claim is on %s", async (board, err) => {
  await addSibling(board);
  expect(await run("trash restore notes")).toMatchObject({ code: 0, err });
});

it("start-empty warns if the pods' other claim is on another board", async () => {
  await addClaim("pv");
  await addSibling("b2");
  const { out, err } = await run("start-empty notes");
  expect(out).not.toContain("its pods start");
  expect(err).toContain("`bramble volume move notes -n default --to b2`");
});

it("a restore does not turn to the claim's former board if that was removed", async () => {
  await addClaim("pv", {}, { board: "b2" });
  await fleet.send("DELETE", "/api/v1/nodes/b2");
  expect(await run("trash restore notes --replace")).toMatchObject({ code: 0, err: "" });
});

it("a restore waits for the board's report, however late, and does not take what a move has left", async () => {
  const older = { ...trashed, id: "0000000b", reason: "moved" };
  await report({ trash: [older] });
  const spec = {
    accessModes: ["ReadWriteOnce"],
    capacity: { storage: "1Gi" },
    local: { path: trashed.name },
    nodeAffinity: nodeAffinityForBoard("b1"),
    persistentVolumeReclaimPolicy: "Delete",
    claimRef: { namespace: "default", name: "notes", uid: "deleted" },
  };
  const metadata = { name: "pv", labels: { "bramble.io/board": "b1" }, finalizers: ["bramble.io/local-volume"] };
  await fleet.send("POST", volumes, { metadata, spec });
  await fleet.send("DELETE", `${volumes}/pv`);
  let pauses = 0;
  const begun: string[] = [];
  const { code } = await brambleCommand("volume trash restore notes", {
    actions: { connect: async () => connectionTo(fleet.api.asTransport(administrator)) },
    async meanwhile() {
      pauses += 1;
      if (pauses === 1) await patch(`${volumes}/pv`, { metadata: { finalizers: [] } });
      if (pauses === 20) await report({ trash: [trashed, older] });
      for (const volume of (await fleet.get(volumes)).body.items) begun.push(volume.metadata.annotations?.[beginWith]);
      await answer();
    },
  });
  expect([code, begun.find((id) => id !== undefined)]).toEqual([0, trashed.id]);
});

it("a restore says that the entry has gone early", async () => {
  await report({ removedEarly: [trashed] });
  for (const name of ["notes", trashed.id])
    expect((await run(`trash restore ${name}`)).err).toContain("b1 has removed default/notes from its trash early");
});

it("a full trash is announced before a replacement, and with the deletion of a claim", async () => {
  const warning = expect.stringContaining(
    "the disk of b1 is nearly full, so its trash may not keep the data of default/notes",
  );
  await addClaim("pv");
  await patch(`${volumes}/pv`, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
  const warningsOf = async (path: string) => (await fleet.send("DELETE", `${path}?dryRun=All`)).warnings ?? [];
  expect(await warningsOf(`${claims}/notes`)).toEqual([]);
  await report({ trash: [trashed], room: [{ bytes: 0 }] });
  expect(await warningsOf(`${claims}/notes`)).toEqual([warning]);
  expect(await run("trash restore notes --replace")).toMatchObject({ code: 0, err: warning });
});

it("a restore from a file warns if the file would fill the disk", async () => {
  await addClaim("pv");
  await report({ room: [{ bytes: 1_000 }] });
  const api = fleet.api.asTransport(administrator);
  const restore = (bytes: number) => {
    const actions = {
      connect: async () => connectionTo(api),
      checkVolumeFile: async () => bytes,
      transferArchive: async () => [],
    };
    return brambleCommand("volume restore notes notes.tar", { actions, meanwhile: answer });
  };
  expect((await restore(500)).err).not.toContain("trash");
  expect(await restore(2_000)).toMatchObject({ code: 0, err: expect.stringContaining("its trash may not keep") });
});

it.each(["discard 0000000d", "adopt 0000000d --as other"])(
  "volume %s leaves a directory that a pod uses",
  async (line) => {
    const stray = { id: "0000000d", name: "pv", origin };
    await addClaim("pv", {}, { board: "b2" });
    await report({ strays: [{ ...stray, isUsed: true }] });
    expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining("a pod uses the directory") });
    await report({ strays: [stray] });
    const pods = "/api/v1/namespaces/default/pods";
    const used = [{ name: "v", persistentVolumeClaim: { claimName: "notes" } }];
    await fleet.send("POST", pods, {
      metadata: { name: "app" },
      spec: { nodeName: "b1", volumes: used, containers: [{ name: "a", image: "a" }] },
    });
    await patch(`${pods}/app/status`, { status: { phase: "Running" } });
    expect(await run(line)).toMatchObject({
      code: 1,
      err: expect.stringContaining("`bramble delete pod app -n default`"),
    });
    expect((await fleet.get(claims)).body.items).toHaveLength(1);
  },
);

it("a full trash is announced with the deletion of a namespace", async () => {
  await fleet.send("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
  await addClaim("pv");
  await patch(`${volumes}/pv`, { spec: { persistentVolumeReclaimPolicy: "Delete", claimRef: { namespace: "shop" } } });
  const spec = { accessModes: ["ReadWriteOnce"], volumeName: "pv", resources: { requests: { storage: "1Gi" } } };
  await fleet.send("POST", "/api/v1/namespaces/shop/persistentvolumeclaims", { metadata: { name: "notes" }, spec });
  await report({ room: [{ bytes: 0 }] });
  const { warnings } = await fleet.send("DELETE", "/api/v1/namespaces/shop");
  expect(warnings).toEqual([expect.stringContaining("may not keep the data of shop/notes")]);
});

it("gives a backlog to the bridge of today's namespace, and lets the board get that bridge", async () => {
  const bridges = "/apis/bramble.io/v1/namespaces/farm/mqttbridges";
  await report({ trash: [{ id: trashed.id, name: "farm.readings.12345678", reason: "bridgeDeleted", keepMs: 1 }] });
  expect((await run(`trash restore ${trashed.id}`)).err).toContain("the namespace farm has no MqttBridge readings");
  const { uid } = (await fleet.send("POST", "/api/v1/namespaces", { metadata: { name: "farm" } })).body.metadata;
  const spec = { url: "mqtt://broker.example", send: [{ topic: "#" }] };
  await fleet.send("POST", bridges, { metadata: { name: "readings" }, spec });

  expect((await run(`trash restore ${trashed.id}`)).out).toContain("has the backlog, on b1");
  expect(backlogOrders).toEqual([`${trashed.id}=farm.readings.${uid.slice(-8)}`]);
  expect((await fleet.get(`${bridges}/readings`)).body.status.servedBoards).toEqual(["b1"]);
  expect((await fleet.get("/api/v1/nodes/b1")).body.metadata.annotations[beginWith]).toBeUndefined();
  expect((await fleet.get(claims)).body.items).toEqual([]);
});

it.each([
  ["any folder of the disk", "photos", 1],
  ["another namespace's stray directory", "pvc-22222222-2222-2222-2222-222222222222", 1],
  ["a new volume, as after an interrupted restore", "pvc-33333333-3333-3333-3333-333333333333", 0],
])("a restore into a claim with the restore's own mark, which names %s", async (_, volumeName, code) => {
  const stray = { id: "0000000b", name: "pvc-22222222-2222-2222-2222-222222222222" };
  await report({ trash: [{ ...trashed, disk: "/mnt/usb" }], strays: [stray] });
  await fleet.send("POST", claims, {
    metadata: { name: "notes", annotations: { [beginWith]: trashed.id } },
    spec: { accessModes: ["ReadWriteOnce"], volumeName, resources: { requests: { storage: "1Gi" } } },
  });
  const said = await run("trash restore notes");
  const paths = (await fleet.get(volumes)).body.items.map(({ spec }: Loose) => spec.local.path);
  expect([paths, said.code]).toEqual([code === 0 ? [`/mnt/usb/${volumeName}`] : [], code]);
});
