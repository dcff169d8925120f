import { expect, it } from "vitest";
import { holdEntries, holdReasons, readHold } from "#capabilities/volumes/contract/claim-holds.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import { type NewFleet, planLostBoardRemoval } from "./lost-boards.ts";
import { namespaceManifests } from "./namespace-objects.ts";

const objectOf = (kind: string, name: string, rest: object = {}, metadata: object = {}): Loose => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "shop", ...metadata },
  spec: {},
  status: {},
  ...rest,
});
const ownedBy = (kind: string) => ({ ownerReferences: [{ kind, name: "x", uid: "x", controller: true }] });
const claimRefOf = (volume: string) => ({ namespace: "shop", name: `on-${volume}` });
const volumeOn = (board: string) =>
  objectOf(
    "PersistentVolume",
    board,
    { spec: { claimRef: claimRefOf(board) } },
    { labels: { "bramble.io/board": board } },
  );
const claimOn = (volumeName: string) =>
  objectOf("PersistentVolumeClaim", `on-${volumeName}`, { spec: { volumeName, dataSource: {} } });
const namesOf = (objects: readonly Loose[]) => objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`);

const objects = {
  nodes: ["lost", "kept"].map((name) => objectOf("Node", name)),
  volumes: [
    volumeOn("lost"),
    volumeOn("kept"),
    objectOf("PersistentVolume", "hand", { spec: { hostPath: {}, claimRef: claimRefOf("hand") } }),
  ],
  claims: ["lost", "kept", "hand"].map(claimOn),
  pods: [
    objectOf("Pod", "web", { spec: { nodeName: "lost" } }, ownedBy("ReplicaSet")),
    objectOf("Pod", "alone", { spec: { nodeName: "lost", restartPolicy: "Always" } }),
    objectOf("Pod", "running", { spec: { nodeName: "kept" } }, ownedBy("ReplicaSet")),
  ],
  schedules: [objectOf("BackupSchedule", "nightly", { spec: { repository: "/mnt/old", board: "lost" } })],
};
const fleet: NewFleet = {
  backup: { id: "0000000a", timeMs: 0, fleet: "home", authority: "ca", schedule: "nightly", claims: [], groups: [] },
  backups: [],
  node: "new",
  repository: "/mnt/new",
  allowSystemDisk: false,
  keptBoards: ["kept"],
  isSecondFleet: false,
};

it.each([
  ["Halted", true],
  ["Acting", true],
  ["Stopping", false],
  ["Releasing", false],
])("keeps a group held that a restore may have left mixed: %s", (phase, isKept) => {
  const names = ["on-one", "on-two"];
  const text = "restoring from backup nightly/0000000a";
  const claims = ["one", "two"].map((volumeName, index) => {
    const operation = index === 0 ? { id: "1", phase } : undefined;
    const spec = { volumeName, hold: { id: "1", text, claims: names }, operation };
    const annotations = { "bramble.io/copying": text };
    return objectOf("PersistentVolumeClaim", `on-${volumeName}`, { spec, status: { operation } }, { annotations });
  });
  const volumes = ["one", "two"].map((name) => ({
    ...volumeOn(name),
    metadata: { ...volumeOn("kept").metadata, name },
  }));
  const { put } = planLostBoardRemoval({ ...objects, volumes, claims }, fleet);
  const adjusted: Loose[] = put.filter(({ kind }) => kind === "PersistentVolumeClaim");
  const problem = isKept ? expect.stringContaining("on-one, on-two may have data of different moments") : undefined;
  expect(
    adjusted.map((claim) => [readHold(claim)?.owner?.problem, claim.spec.operation, readRestoreRequest(claim)]),
  ).toEqual(names.map(() => [problem, undefined, undefined]));
});

it("frees what lost boards had, and leaves kept boards alone", () => {
  const { put, remove, waiting, byHand } = planLostBoardRemoval(objects, fleet);
  expect(namesOf(remove)).toEqual(["Node lost", "Pod web", "PersistentVolume lost"]);
  expect(namesOf(put)).toEqual([
    "Pod alone",
    "PersistentVolumeClaim on-lost",
    "PersistentVolume kept",
    "PersistentVolumeClaim on-kept",
    "BackupSchedule nightly",
  ]);
  const [pod, claim, volume, , schedule]: readonly Loose[] = put;
  expect([pod.spec, claim.spec, schedule.spec]).toEqual([
    { restartPolicy: "Always" },
    { hold: expect.objectContaining({ id: "search" }) },
    { repository: "/mnt/new", board: "new" },
  ]);
  expect(readRestoreRequest(claim)).toEqual({ schedule: "nightly", backup: "0000000a", unlessNewer: {} });
  expect(volume.metadata.annotations).toEqual({ "bramble.io/created": "true" });
  expect([waiting, byHand]).toEqual([["shop/on-lost"], ["shop/on-hand"]]);
});

it("keeps a lost board's paths in the schedule, also from an earlier backup, so that their pods wait for them", () => {
  const savedPath = (path: string) => ({ claim: `lost:${path}`, snapshot: "0000000c", files: 1, bytes: 7 });
  const backup = { ...fleet.backup, timeMs: 2_000, claims: [savedPath("/srv/app/data")] };
  const earlier = { ...fleet.backup, id: "00000009", timeMs: 1_000, claims: [savedPath("/srv/app/logs")] };
  const schedules = [objectOf("BackupSchedule", "nightly", { spec: { hostPaths: ["/srv/app"] } })];
  const sameName = { ...fleet, node: "lost", backup, backups: [backup, earlier] };
  const { put, folders } = planLostBoardRemoval({ ...objects, schedules }, sameName);
  const schedule: Loose = put.find(({ kind }) => kind === "BackupSchedule");
  expect(schedule.status.hostPaths).toMatchObject([
    { board: "lost", path: "/srv/app/data", time: "1970-01-01T00:00:02Z", bytes: 7 },
    { board: "lost", path: "/srv/app/logs", time: "1970-01-01T00:00:01Z", bytes: 7 },
  ]);
  expect(folders).toMatchObject([
    { board: "lost", path: "/srv/app/logs", backup: "00000009" },
    { board: "lost", path: "/srv/app/data", backup: "0000000a" },
  ]);
});

const plan = {
  source: "lost",
  epoch: 2,
  intervalMs: 1,
  mayBeEmpty: false,
  wasCopied: false,
  round: 0,
  keepers: ["kept"],
  dropped: [],
  former: [],
  passedOver: [],
  behind: [],
};
function annotated(object: Loose, annotations: object): Loose {
  return { ...object, metadata: { ...object.metadata, annotations } };
}

it("lets no claim wait for boards if none can return", () => {
  const alone = { ...objects, nodes: [objectOf("Node", "lost")] };
  const searches = [{ node: "lost" }, { node: "new" }, { node: "new", isSecondFleet: true }].map(
    (changes) => planLostBoardRemoval(alone, { ...fleet, keptBoards: [], ...changes }).isSearching,
  );
  expect(searches).toEqual([false, true, false]);
});

it("repeats no old decision on the newer data of a kept board", () => {
  const former = [{ board: "kept", epoch: 2, fate: "remove" }];
  const moving = { ...plan, former, dropped: ["kept"], stage: "lastPass", moveTo: "lost" };
  const volume = annotated(volumeOn("kept"), {
    "bramble.io/copy-plan": JSON.stringify(moving),
    "bramble.io/promote-to": "b",
  });
  const recycled = { spec: { hostPath: {}, persistentVolumeReclaimPolicy: "Recycle" }, status: { phase: "Released" } };
  const old = {
    nodes: objects.nodes,
    pods: [],
    schedules: [],
    volumes: [volume, annotated(objectOf("PersistentVolume", "hand", recycled), { "bramble.io/used-on": "kept" })],
    claims: [annotated(claimOn("kept"), { "bramble.io/copying": "restoring from backup nightly/00000009" })],
  };
  const [own, byHand, claim]: readonly Loose[] = planLostBoardRemoval(old, fleet).put;
  const { "bramble.io/copy-plan": text, ...others } = own.metadata.annotations;
  expect(JSON.parse(text)).toEqual({ ...plan, former: [{ board: "kept", epoch: 2, fate: "aside" }] });
  expect([others, claim.metadata.annotations]).toEqual([
    { "bramble.io/created": "true" },
    holdEntries(holdReasons.search),
  ]);
  expect(byHand.spec.persistentVolumeReclaimPolicy).toBe("Retain");
});

it("suspends the schedules of a copy, which would write to the original's repository", () => {
  expect(planLostBoardRemoval(objects, { ...fleet, isSecondFleet: true }).put.at(-1)).toMatchObject({
    spec: { suspend: true },
  });
});

it("suspends the schedules of a state from before a theft, and lists the claims that it lacks", () => {
  const claims = ["shop/on-lost", "shop/newer", "lost:/srv"].map((claim) => ({
    claim,
    snapshot: "c",
    files: 1,
    bytes: 1,
  }));
  const repeating = { ...fleet.backup, id: "0000000b", timeMs: 1, stateTimeMs: 0, claims };
  const later = { ...fleet.backup, id: "0000000d", timeMs: 2 };
  const backups = [later, repeating, fleet.backup];
  const outcomes = backups.map((backup) => {
    const { put, missingClaims } = planLostBoardRemoval(objects, { ...fleet, backup, backups });
    const schedule: Loose = put.at(-1);
    return [schedule.spec.suspend, missingClaims];
  });
  expect(outcomes).toEqual([
    [undefined, []],
    [true, ["shop/newer"]],
    [true, ["shop/newer"]],
  ]);
});

it("learns of a theft from the backups of another schedule of the same fleet", () => {
  const other = { ...fleet.backup, id: "0000000b", schedule: "hourly", timeMs: 1, stateTimeMs: 0 };
  const schedule: Loose = planLostBoardRemoval(objects, { ...fleet, backups: [other, fleet.backup] }).put.at(-1);
  expect(schedule.spec.suspend).toBe(true);
});

it("brings a namespace back without what controllers make, but with their Secrets", () => {
  const stored = [
    ...objects.pods,
    objectOf("Secret", "certificate", {}, ownedBy("Ingress")),
    objectOf("Job", "migrate"),
    objectOf("BoardJob", "once"),
    objectOf("RoleBinding", "bramble:access:bob", {}, { labels: { "bramble.io/access-grant": "bob" } }),
    objectOf("Pod", "once", { spec: { restartPolicy: "Never" } }),
    objectOf("Service", "web", { spec: { clusterIP: "10.43.0.7", clusterIPs: ["10.43.0.7"] } }),
    objectOf("ConfigMap", "other", {}, { namespace: "other" }),
    objectOf("Namespace", "shop", {}, { namespace: undefined, uid: "old" }),
  ];
  const manifests = namespaceManifests(stored, "shop", { schedule: "nightly", backup: "0000000a" });
  expect(namesOf(manifests)).toEqual(["Namespace shop", "Secret certificate", "Service web", "Pod alone"]);
  expect(JSON.stringify(manifests)).not.toMatch(/uid|ownerReferences|clusterIP|nodeName|status/);
});

it("restores the Endpoints that a person wrote, but not those of the controller", () => {
  const labels = { "endpoints.kubernetes.io/managed-by": "endpoint-controller" };
  const stored = [objectOf("Endpoints", "web", {}, { labels }), objectOf("Endpoints", "nas")];
  const manifests = namespaceManifests(stored, "shop", { schedule: "nightly", backup: "0000000a" });
  expect(namesOf(manifests)).toEqual(["Endpoints nas"]);
});

it("restores a pod without the containers of kubectl debug", () => {
  const pods = [
    objectOf("Pod", "alone", {
      spec: { nodeName: "lost", restartPolicy: "Always", ephemeralContainers: [{ name: "debug" }] },
    }),
  ];
  const manifests = namespaceManifests(pods, "shop", { schedule: "nightly", backup: "0000000a" });
  const { put } = planLostBoardRemoval({ ...objects, pods }, fleet);
  const restored: readonly Loose[] = [...manifests, ...put].filter(({ kind }) => kind === "Pod");
  expect(restored.map(({ spec }) => spec)).toEqual([{ restartPolicy: "Always" }, { restartPolicy: "Always" }]);
});

it("gives a board of another name the labels and the folders of the only one", () => {
  const labels = { shop: "north", "kubernetes.io/hostname": "lost", "bramble.io/board-model": "pi-3" };
  const saved = ["lost:/srv/a", "lost:/srv/a/b"].map((claim) => ({ claim, snapshot: "0000000c", files: 1, bytes: 1 }));
  const backup = { ...fleet.backup, claims: saved };
  const schedules = [objectOf("BackupSchedule", "nightly", { spec: { hostPaths: ["lost:/srv"] } })];
  const alone = { nodes: [objectOf("Node", "lost", {}, { labels })], volumes: [], claims: [], pods: [], schedules };
  const { put, folders, paths } = planLostBoardRemoval(alone, { ...fleet, backup, backups: [backup], keptBoards: [] });
  const [schedule, node]: readonly Loose[] = put;
  expect([node.metadata.name, node.metadata.labels]).toEqual(["new", { shop: "north" }]);
  expect(schedule.spec.hostPaths).toEqual(["new:/srv"]);
  expect([folders, paths]).toMatchObject([[{ path: "/srv/a", root: "/srv" }], []]);
});

it("names the newer backup of a claim whose application was last saved whole long before", () => {
  const groups = [["shop/on-lost", "shop/on-away"]];
  const backupOf = (id: string, keys: readonly string[]) => {
    const claims = keys.map((claim) => ({ claim, snapshot: id, files: 1, bytes: 1 }));
    return { ...fleet.backup, id, claims, groups };
  };
  const backups = [backupOf("0000000a", ["shop/on-lost"]), backupOf("00000009", groups.flat())];
  expect(planLostBoardRemoval(objects, { ...fleet, backups }).newerBackups).toEqual([
    expect.stringMatching(/^the backup 0000000a .* has newer data of shop\/on-lost/),
  ]);
});

it("lets a board's own claim wait for its board, and gives the heir no older folder of that claim", () => {
  const metadata = { labels: { "bramble.io/own-board": "lost" } };
  const claim = objectOf("PersistentVolumeClaim", "data.lost", { spec: { volumeName: "lost" } }, metadata);
  const volume = { ...volumeOn("lost"), spec: { claimRef: { namespace: "shop", name: "data.lost" } } };
  const claims = ["data", "other"].map((name) => ({
    claim: `lost:/var/lib/bramble-compose/shop/${name}`,
    snapshot: "0000000c",
    files: 1,
    bytes: 1,
  }));
  const backup = { ...fleet.backup, claims };
  const { ownBoards, folders } = planLostBoardRemoval(
    { ...objects, claims: [claim], volumes: [volume] },
    { ...fleet, node: "lost", backup, backups: [backup] },
  );
  expect([...ownBoards]).toEqual([["shop/data.lost", "lost"]]);
  expect(folders.map(({ path }) => path)).toEqual(["/var/lib/bramble-compose/shop/other"]);
});
