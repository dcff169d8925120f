import { expect, it } from "vitest";
import type { Loose } from "../apiserver/testing/test-api.ts";
import { type NewFleet, planLostBoards } from "./lost-boards.ts";
import { namespaceObjects } from "./namespace-objects.ts";

const objectOf = (kind: string, name: string, rest: object = {}, metadata: object = {}): Loose => ({
  ...{ apiVersion: "v1", kind, metadata: { name, namespace: "shop", ...metadata }, spec: {}, status: {} },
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
    objectOf("Pod", "alone", { spec: { nodeName: "lost" } }),
    objectOf("Pod", "running", { spec: { nodeName: "kept" } }, ownedBy("ReplicaSet")),
  ],
  schedules: [objectOf("BackupSchedule", "nightly", { spec: { repository: "/mnt/old", board: "lost" } })],
};
const fleet: NewFleet = {
  backup: { id: "0000000a", timeMs: 0, fleet: "home", authority: "ca", schedule: "nightly", claims: [] },
  ...{ node: "new", repository: "/mnt/new", allowSystemDisk: false, keptBoards: ["kept"], isCopy: false },
};

it("frees what lost boards had, and leaves kept boards alone", () => {
  const { put, remove, waiting, byHand } = planLostBoards(objects, fleet);
  expect(namesOf(remove)).toEqual(["Node lost", "Pod web", "PersistentVolume lost"]);
  expect(namesOf(put)).toEqual(["Pod alone", "PersistentVolumeClaim on-lost", "BackupSchedule nightly"]);
  const [pod, claim, schedule]: readonly Loose[] = put;
  expect([pod.spec, claim.spec, schedule.spec]).toEqual([{}, {}, { repository: "/mnt/new", board: "new" }]);
  expect(claim.metadata.annotations).toEqual({ "bramble.io/copying": "restoring from backup nightly/0000000a" });
  expect([waiting, byHand]).toEqual([["shop/on-lost"], ["shop/on-hand"]]);
});

it("suspends the schedules of a copy, which would write to the original's repository", () => {
  expect(planLostBoards(objects, { ...fleet, isCopy: true }).put.at(-1)).toMatchObject({ spec: { suspend: true } });
});

it("brings a namespace back without what controllers make, but with their Secrets", () => {
  const stored = [
    ...objects.pods,
    objectOf("Secret", "certificate", {}, ownedBy("Ingress")),
    objectOf("Job", "migrate"),
    objectOf("Service", "web", { spec: { clusterIP: "10.43.0.7", clusterIPs: ["10.43.0.7"] } }),
    objectOf("ConfigMap", "other", {}, { namespace: "other" }),
    objectOf("Namespace", "shop", {}, { namespace: undefined, uid: "old" }),
  ];
  const manifests = namespaceObjects(stored, "shop", { schedule: "nightly", backup: "0000000a" });
  expect(namesOf(manifests)).toEqual(["Namespace shop", "Secret certificate", "Service web", "Pod alone"]);
  expect(JSON.stringify(manifests)).not.toMatch(/uid|ownerReferences|clusterIP|nodeName|status/);
});
