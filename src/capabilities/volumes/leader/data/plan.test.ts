import { expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { makeClaim, makeNode, makePod, makeStorageClass, makeVolume } from "#test/support/client/objects.ts";
import { listDataInstances } from "../../contract/data-instances.ts";
import { type VolumeReport, volumeReportOf } from "../../contract/volume-report.ts";
import { computeDataCondition } from "./advice.ts";
import { needsReplacedData, planAnnotations, type VolumeFacts } from "./plan.ts";

const claim = makeClaim("data");
const created = { "bramble.io/created": "true" };
const volumeWith = (annotations: Record<string, string>) =>
  makeVolume("pv", { metadata: { annotations }, spec: { local: { path: "pv" } } });
const classWith = (time: string) =>
  makeStorageClass("local", { metadata: { name: "local", annotations: { "bramble.io/trash-time": time } } });

function reportsOf(byBoard: Readonly<Record<string, Partial<VolumeReport>>>): VolumeFacts["reports"] {
  const read = (report: object) =>
    volumeReportOf({ metadata: { annotations: { "bramble.io/volumes": JSON.stringify(report) } } });
  return new Map(Object.entries(byBoard).map(([board, report]) => [board, read(report)]));
}

function factsWith(change: Partial<VolumeFacts>): VolumeFacts {
  const reports = reportsOf({ b1: {} });
  const positions = { instances: [], standbysWithOwnData: [] };
  return {
    volume: volumeWith({}),
    board: "b1",
    isReplaced: false,
    claim,
    storageClass: undefined,
    pods: [],
    reports,
    ...positions,
    ...change,
  };
}

function describeMissingData(facts: VolumeFacts, of: typeof claim): string | undefined {
  const nodes = Array.from(facts.reports, ([name, report]) =>
    makeNode(name, { metadata: { annotations: { "bramble.io/volumes": JSON.stringify(report ?? "unreadable") } } }),
  );
  const name = { namespace: "default", name: "data" };
  const instances = listDataInstances({ claim: name, volumeName: "pv", volumes: [facts.volume], nodes });
  return computeDataCondition({ ...facts, instances }, of)?.message;
}

const started = makePod("db", {
  spec: { nodeName: "b1" },
  status: {
    containerStatuses: [
      { name: "db", image: "db", imageID: "", containerID: "docker://1", ready: true, restartCount: 0 },
    ],
  },
});
const finished: Pod = { ...started, status: { ...started.status, phase: "Succeeded" } };
const ownedByPod = makeClaim("db-data", {
  metadata: { ownerReferences: [{ apiVersion: "v1", kind: "Pod", name: "db", uid: "1", controller: true }] },
});
const withEphemeral = makePod("db", { spec: { volumes: [{ name: "data", ephemeral: {} }] } });
const member = makePod("db", {
  spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "db-data" } }] },
});
const withTrashTime = volumeWith({ "bramble.io/trash-time": "1h" });
const ordered = volumeWith({ "bramble.io/begin-with": "a" });

it.each<[string, Partial<VolumeFacts>, object]>([
  ["nothing of a volume that no pod has used", { pods: [makePod("db", { spec: { nodeName: "b1" } })] }, {}],
  ["a directory that its board reports", { reports: reportsOf({ b1: { created: ["pv"] } }) }, created],
  ["nothing that another board reports", { reports: reportsOf({ b1: {}, b2: { created: ["pv"] } }) }, {}],
  ["a directory that a pod on an earlier release has used", { pods: [started] }, created],
  ["nothing for a finished pod, which may have used an earlier claim of that name", { pods: [finished] }, {}],
  ["a directory that a removed board may have had", { reports: reportsOf({}) }, created],
  ["a directory that a replaced board may have had", { isReplaced: true }, created],
  ["the class's time in the trash", { storageClass: classWith(" 30D") }, { "bramble.io/trash-time": "30d" }],
  ["the usual time again", { volume: withTrashTime, storageClass: classWith("") }, { "bramble.io/trash-time": null }],
  ["no other time while the class is missing", { volume: withTrashTime }, {}],
  ["no trash for an ephemeral volume", { claim: ownedByPod, pods: [withEphemeral] }, { "bramble.io/trash-time": "0s" }],
  [
    "no other time after the pod of an ephemeral volume has gone",
    { claim: ownedByPod, volume: volumeWith({ "bramble.io/trash-time": "0s" }), storageClass: classWith("") },
    {},
  ],
  ["no other time for a claim that goes with a StatefulSet's surplus pod", { claim: ownedByPod, pods: [member] }, {}],
  [
    "the end of an order",
    { volume: ordered, reports: reportsOf({ b1: { begun: [{ volume: "pv", id: "a" }] } }) },
    { "bramble.io/begin-with": null },
  ],
  [
    "no end for an earlier order",
    { volume: ordered, reports: reportsOf({ b1: { begun: [{ volume: "pv", id: "b" }] } }) },
    {},
  ],
])("the volume records %s", (_, change, annotations) => {
  expect(planAnnotations(factsWith(change))).toEqual(annotations);
});

const missing = { missing: [{ volume: "pv" }] };

it.each<[string, Record<string, Partial<VolumeReport>>, RegExp]>([
  ["a lost directory", { b1: missing }, /no longer has.*backup restore claim data -n default.*start-empty data/],
  ["a removed board", {}, /was removed.*start-empty data -n default --to BOARD/],
  ["a missing disk", { b1: { missing: [{ volume: "pv", cause: "mount the disk" }] } }, /mount the disk$/],
  [
    "a move that the fleet has forgotten",
    { b1: missing, b2: { strays: [{ id: "a", name: "pv" }] } },
    /adopt a --replace` \(needs an administrator\)$/,
  ],
  [
    "an earlier state in a trash",
    { b1: missing, b2: { trash: [{ id: "a", name: "pv", reason: "moved", keepMs: 1 }] } },
    /trash of b2.*trash restore a --replace/,
  ],
])("the claim's condition names the next command for %s", (_, reports, message) => {
  expect(describeMissingData(factsWith({ reports: reportsOf(reports) }), claim)).toMatch(message);
});

it("no data is missing while a restore is under way, or on a report that cannot be read", () => {
  const restoring = makeClaim("data", { metadata: { annotations: { "bramble.io/copying": "restoring" } } });
  expect(describeMissingData(factsWith({ reports: reportsOf({ b1: missing }) }), restoring)).toBeUndefined();
  expect(describeMissingData(factsWith({ reports: new Map([["b1", undefined]]) }), claim)).toBeUndefined();
});

it("a claim with data that was put aside is not referred to a backup, because it has none", () => {
  const aside = makeClaim("data-aside", { metadata: { annotations: { "bramble.io/aside-of": "data" } } });
  const message = describeMissingData(factsWith({ reports: reportsOf({}) }), aside);
  expect(message).toMatch(/b1, which had the volume, was removed.*bramble delete pvc data-aside -n default/);
  expect(message).not.toContain("backup restore");
});

it("a volume keeps its replaced data from the halt of an operation until its hold is gone", () => {
  const heldWith = (more: object) => ({
    metadata: { ...claim.metadata, annotations: { "bramble.io/copying": "held" } },
    spec: { ...claim.spec, hold: { id: "1", text: "held", claims: ["data"], ...more } },
  });
  const [acting, halted] = [
    { ...claim, ...heldWith({}) },
    { ...claim, ...heldWith({ problem: "failed" }) },
  ];
  const volume = { ...volumeWith({}), status: { keepsReplacedData: true } };
  const steps = [{ claim: acting }, { claim: halted }, { claim: acting, volume }, { claim, volume }];
  expect(steps.map((step) => needsReplacedData(factsWith(step)))).toEqual([false, true, true, false]);
});
