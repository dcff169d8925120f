import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { makeClaim, makeNode, makePod, makeStorageClass, makeVolume } from "#test/support/client/objects.ts";
import { buildEphemeralClaims } from "./ephemeral-reconcile.ts";
import { type ClaimStep, planClaim, planVolume } from "./plan.ts";

const small = makeNode("small", { status: { capacity: { "ephemeral-storage": "1Gi" } } });
const nodes = new Map([...["b1", "b2"].map((name) => makeNode(name)), small].map((node) => [node.metadata.name, node]));
const local = makeStorageClass("local");
const defaultClass = makeStorageClass("std", {
  metadata: { name: "std", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
});
const finalizers = ["kubernetes.io/pvc-protection"];
const claimOf = (spec: Record<string, unknown> = {}, metadata: Record<string, unknown> = {}) =>
  makeClaim("data", { metadata: { finalizers, ...metadata }, spec: { storageClassName: "local", ...spec } });
const userOn = (nodeName?: string, phase = "Running") =>
  makePod("user", {
    spec: { ...(nodeName && { nodeName }), volumes: [{ name: "d", persistentVolumeClaim: { claimName: "data" } }] },
    status: { phase },
  });
const onBoard = (name: string) => ({
  nodeAffinity: {
    required: { nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: [name] }] }] },
  },
});

function plan(
  claim: PersistentVolumeClaim,
  pods: Pod[] = [],
  volumes: PersistentVolume[] = [],
  classes: StorageClass[] = [local],
): ClaimStep {
  return planClaim({
    claim,
    pods,
    volumes: new Map(volumes.map((volume) => [volume.metadata.name, volume])),
    classes,
    nodes,
  });
}

function show(step: ClaimStep): string {
  switch (step.step) {
    case "explain":
      return `explain ${step.reason}`;
    case "createVolume":
      return `create ${step.volume.metadata.name} on ${step.volume.metadata.labels?.["bramble.io/board"]}`;
    case "reserveVolume":
    case "bindClaim":
      return `${step.step} ${step.volume.metadata.name}`;
    case "setStatus":
      return `status ${step.status.phase}`;
    default:
      return step.step;
  }
}

describe("planClaim", () => {
  const reserved = { claimRef: { namespace: "default", name: "data", uid: "uid-data" } };
  const bound = makeVolume("v", { spec: { ...reserved, storageClassName: "local" } });
  const deleted = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  const ours = (storage: string, board = "b1") =>
    makeVolume("v", {
      metadata: { finalizers: ["bramble.io/local-volume"], labels: { "bramble.io/board": board } },
      spec: { ...reserved, storageClassName: "local", capacity: { storage }, local: { path: "v" } },
    });
  const grown = makeClaim("data", {
    metadata: { finalizers },
    spec: { volumeName: "v", resources: { requests: { storage: "2Gi" } } },
    status: { phase: "Bound", capacity: { storage: "1Gi" } },
  });
  it.each<{ story: string; step: ClaimStep; expected: string }>([
    { story: "a new claim is protected first", step: plan(makeClaim("data")), expected: "protect" },
    { story: "a claim waits for its first consumer", step: plan(claimOf()), expected: "explain WaitForFirstConsumer" },
    { story: "… which must have a board", step: plan(claimOf(), [userOn()]), expected: "explain WaitForFirstConsumer" },
    {
      story: "… where the volume is then made",
      step: plan(claimOf(), [userOn("b2")]),
      expected: "create pvc-uid-data on b2",
    },
    { story: "a made volume is bound", step: plan(claimOf(), [userOn("b2")], [bound]), expected: "bindClaim v" },
    { story: "the claim then tells", step: plan(claimOf({ volumeName: "v" }), [], [bound]), expected: "status Bound" },
    {
      story: "… or where a person wants it",
      step: plan(claimOf({}, { annotations: { "volume.kubernetes.io/selected-node": "b1" } })),
      expected: "create pvc-uid-data on b1",
    },
    {
      story: "a volume grows with its claim",
      step: plan(grown, [], [ours("1Gi")]),
      expected: "growVolume",
    },
    {
      story: "… and the claim then has the new size",
      step: plan(grown, [], [ours("2Gi")]),
      expected: "status Bound",
    },
    {
      story: "… unless its board's disk is smaller",
      step: plan(grown, [], [ours("1Gi", "small")]),
      expected: "explain VolumeResizeFailed",
    },
    {
      story: "a volume that a person made keeps its size",
      step: plan(grown, [], [bound]),
      expected: "none",
    },
    {
      story: "a class with a relative path is explained",
      step: plan(
        claimOf({ storageClassName: "ssd" }),
        [userOn("b1")],
        [],
        [makeStorageClass("ssd", { parameters: { path: "mnt/ssd" } })],
      ),
      expected: "explain ProvisioningFailed",
    },
    {
      story: "a disk is never created",
      step: plan(claimOf({ volumeMode: "Block" }), [userOn("b1")]),
      expected: "explain ProvisioningFailed",
    },
    {
      story: "a volume made beforehand is taken where the pod is",
      step: plan(
        claimOf(),
        [userOn("b2")],
        [makeVolume("v2", { spec: { storageClassName: "local", ...onBoard("b2") } })],
      ),
      expected: "reserveVolume v2",
    },
    {
      story: "… and not elsewhere",
      step: plan(
        claimOf(),
        [userOn("b1")],
        [makeVolume("v2", { spec: { storageClassName: "local", ...onBoard("b2") } })],
      ),
      expected: "create pvc-uid-data on b1",
    },
    {
      story: "the smallest that is large enough",
      step: plan(
        claimOf({ storageClassName: "" }),
        [],
        ["2Gi", "500Mi", "1Gi"].map((storage) =>
          makeVolume(`v-${storage.toLowerCase()}`, { spec: { capacity: { storage } } }),
        ),
      ),
      expected: "reserveVolume v-1gi",
    },
    {
      story: "never one that is reserved for another",
      step: plan(
        claimOf({ storageClassName: "" }),
        [],
        [makeVolume("v", { spec: { claimRef: { namespace: "default", name: "other" } } })],
      ),
      expected: "explain FailedBinding",
    },
    {
      story: "the default class serves claims that name none",
      step: plan(claimOf({ storageClassName: undefined }), [userOn("b1")], [], [local, defaultClass]),
      expected: "create pvc-uid-data on b1",
    },
    {
      story: "immediate binding is explained",
      step: plan(
        claimOf({ storageClassName: "now" }),
        [userOn("b1")],
        [],
        [makeStorageClass("now", { volumeBindingMode: "Immediate" })],
      ),
      expected: "explain ProvisioningFailed",
    },
    {
      story: "so is a class that does not exist",
      step: plan(claimOf({ storageClassName: "gone" })),
      expected: "explain ProvisioningFailed",
    },
    {
      story: "a bound claim whose volume is gone is lost",
      step: plan(
        makeClaim("data", { metadata: { finalizers }, spec: { volumeName: "v" }, status: { phase: "Bound" } }),
      ),
      expected: "status Lost",
    },
    { story: "a deleted claim waits for its pods", step: plan(claimOf({}, deleted), [userOn("b1")]), expected: "none" },
    {
      story: "… that have not ended",
      step: plan(claimOf({}, deleted), [userOn("b1", "Succeeded")]),
      expected: "unprotect",
    },
  ])("$story: $expected", ({ step, expected }) => {
    expect(show(step)).toBe(expected);
  });

  it("reaches a bound claim in bounded rounds, with one volume, wherever a leader stops", async () => {
    await fc.assert(
      fc.property(fc.constantFrom("b1", "b2"), fc.boolean(), fc.boolean(), (board, premade, isDefault) => {
        let claim = makeClaim("data", { spec: isDefault ? {} : { storageClassName: "std" }, status: {} });
        const volumes = new Map<string, PersistentVolume>();
        if (premade) volumes.set("pre", makeVolume("pre", { spec: { storageClassName: "std", ...onBoard(board) } }));
        for (let round = 0; round < 10; round += 1) {
          const step = planClaim({ claim, pods: [userOn(board)], volumes, classes: [defaultClass], nodes });
          if (step.step === "none") {
            expect(claim.status.phase).toBe("Bound");
            expect(Array.from(volumes.values()).filter(({ spec }) => spec.claimRef !== undefined)).toHaveLength(1);
            return;
          }
          if (step.step === "protect") claim = { ...claim, metadata: { ...claim.metadata, finalizers } };
          if (step.step === "createVolume") volumes.set(step.volume.metadata.name, step.volume);
          if (step.step === "reserveVolume") {
            const claimRef = { namespace: "default", name: "data", uid: "uid-data" };
            volumes.set(step.volume.metadata.name, { ...step.volume, spec: { ...step.volume.spec, claimRef } });
          }
          if (step.step === "bindClaim")
            claim = { ...claim, spec: { ...claim.spec, volumeName: step.volume.metadata.name } };
          if (step.step === "setStatus") claim = { ...claim, status: step.status };
        }
        expect.fail("the claim was never bound");
      }),
    );
  });
});

describe("a claim that begins with the data of another", () => {
  const dataSource = { kind: "PersistentVolumeClaim", name: "origin" };
  const origin = makeClaim("origin", { spec: { volumeName: "pv-origin" } });
  const made = { labels: { "bramble.io/board": "b1" }, finalizers: ["bramble.io/local-volume"] };
  const next = (
    spec: object,
    board = "b1",
    source: typeof origin | undefined = origin,
    metadata: Record<string, unknown> = made,
  ) => {
    const step = planClaim({
      claim: claimOf({ dataSource, ...spec }),
      pods: [userOn(board)],
      volumes: new Map([
        [
          "pv-origin",
          makeVolume("pv-origin", {
            metadata,
            spec: { claimRef: { namespace: "default", name: "origin", uid: "uid-origin" } },
          }),
        ],
      ]),
      classes: [local],
      nodes,
      source,
    });
    if (step.step !== "createVolume") return step.step === "explain" ? step.message : step.step;
    return step.volume.metadata.annotations?.["bramble.io/copy-of"];
  };
  const small = { resources: { requests: { storage: "1Mi" } } };
  it.each([
    ["gets a copy of its volume", next({}), /^pv-origin$/],
    ["waits for it", next({}, "b1", makeClaim("origin")), /is not bound yet/],
    [
      "gets no volume that its source only names",
      next({}, "b1", makeClaim("other", { spec: origin.spec })),
      /is not bound yet/,
    ],
    ["is on its board", next({}, "b2"), /is on the board b1, and the pod is on b2/],
    ["is as large", next(small), /at least as much storage/],
    ["is not one that a person made", next({}, "b1", origin, {}), /copy its data yourself/],
    ["is no snapshot", next({ dataSource: { apiGroup: "x", kind: "VolumeSnapshot", name: "s" } }), /volume restore/],
    ["is in the namespace", next({ dataSourceRef: { ...dataSource, namespace: "x" } }), /another namespace/],
  ])("%s", (_, found, expected) => expect(found).toMatch(expected));
});

describe("a claim that names its volume", () => {
  const volume = makeVolume("v", {
    spec: { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], storageClassName: "local" },
  });
  const asking = (spec: object) => {
    const resources = { requests: { storage: "1Gi" } };
    const step = plan(claimOf({ volumeName: "v", accessModes: ["ReadWriteOnce"], resources, ...spec }), [], [volume]);
    return step.step === "explain" ? step.message : step.step;
  };
  it.each([
    [{}, "reserveVolume"],
    [{ resources: { requests: { storage: "2Gi" } } }, 'Cannot bind to requested volume "v": requested PV is too small'],
    [{ storageClassName: "other" }, 'Cannot bind to requested volume "v": storageClassName does not match'],
    [{ accessModes: ["ReadWriteMany"] }, 'Cannot bind to requested volume "v": incompatible accessMode'],
  ])("%j: %s", (spec, expected) => expect(asking(spec)).toBe(expected));
});

describe("planVolume", () => {
  const claimRef = { namespace: "default", name: "data", uid: "uid-data" };
  const made = (phase: string, extra: Record<string, unknown> = {}, spec: Record<string, unknown> = {}) =>
    makeVolume("v", {
      metadata: { finalizers: ["bramble.io/local-volume"], ...extra },
      spec: { claimRef, persistentVolumeReclaimPolicy: "Delete", ...spec },
      status: { phase },
    });
  const deletion = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  it.each([
    { story: "serves its claim", step: planVolume(made("Pending"), claimOf(), true), expected: "setPhase Bound" },
    {
      story: "is released with its claim",
      step: planVolume(made("Bound"), undefined, true),
      expected: "setPhase Released",
    },
    { story: "then goes", step: planVolume(made("Released"), undefined, true), expected: "delete" },
    {
      story: "or stays, where it is to be kept",
      step: planVolume(made("Released", {}, { persistentVolumeReclaimPolicy: "Retain" }), undefined, true),
      expected: "none",
    },
    { story: "waits for its board", step: planVolume(made("Released", deletion), undefined, true), expected: "none" },
    {
      story: "which may be gone for good",
      step: planVolume(made("Released", deletion), undefined, false),
      expected: "removeFinalizer",
    },
    {
      story: "that a person made is protected while it is used",
      step: planVolume(made("Bound", { finalizers: [] }), claimOf(), true),
      expected: "addFinalizer",
    },
    {
      story: "that a person made stays while it is used",
      step: planVolume(made("Bound", { ...deletion, finalizers: ["kubernetes.io/pv-protection"] }), claimOf(), true),
      expected: "none",
    },
    {
      story: "that a person made may go afterwards",
      step: planVolume(made("Released", { ...deletion, finalizers: ["kubernetes.io/pv-protection"] }), undefined, true),
      expected: "removeFinalizer",
    },
    {
      story: "is free",
      step: planVolume(makeVolume("v", { status: {} }), undefined, true),
      expected: "setPhase Available",
    },
  ])("a volume $story: $expected", ({ step, expected }) => {
    expect(step.step === "setPhase" ? `setPhase ${step.phase}` : step.step).toBe(expected);
  });
});

describe("a volume that is recycled", () => {
  const claimRef = { namespace: "default", name: "data", uid: "uid-data" };
  const next = (phase: string, usedOn: string | undefined, spec: object = {}) => {
    const annotations = usedOn === undefined ? {} : { "bramble.io/used-on": usedOn };
    const volume = makeVolume("v", {
      metadata: { annotations, finalizers: ["kubernetes.io/pv-protection"] },
      spec: {
        claimRef,
        local: undefined,
        hostPath: { path: "/srv/photos" },
        persistentVolumeReclaimPolicy: "Recycle",
        ...spec,
      },
      status: { phase },
    });
    const known = new Map(["b1", "b2"].map((name) => [name, makeNode(name)]));
    const pods = [userOn("b2"), userOn("b1", "Succeeded")];
    const step = planVolume(volume, phase === "Bound" ? claimOf() : undefined, true, { nodes: known, pods });
    return step.step === "noteBoards" ? `noteBoards ${step.boards.join()}` : step.step;
  };
  const temporary = { persistentVolumeReclaimPolicy: "Delete", hostPath: { path: "/tmp/photos" } };
  it.each([
    ["its boards are recorded while it is used", next("Bound", undefined), "noteBoards b1,b2"],
    ["… once", next("Bound", "b1,b2"), "none"],
    ["then they reclaim it", next("Released", "b1,b2"), "none"],
    ["a deleted board has taken its data along", next("Released", "b3"), "makeAvailable"],
    ["a volume that no pod has used is free at once", next("Released", ""), "makeAvailable"],
    ["data that an earlier version has kept stays", next("Released", undefined), "explain"],
    ["Kubernetes deletes paths below /tmp", next("Released", "", temporary), "delete"],
    ["… and no others", next("Released", "", { persistentVolumeReclaimPolicy: "Delete" }), "none"],
  ])("%s", (_, step, expected) => expect(step).toBe(expected));
});

describe("volumes on another disk", () => {
  it("are directories with the volume's name on the disk of their class", () => {
    const ssd = makeStorageClass("ssd", { parameters: { path: "/mnt/ssd/volumes/" } });
    const step = plan(claimOf({ storageClassName: "ssd" }), [userOn("b1")], [], [ssd]);
    expect(step).toMatchObject({ volume: { spec: { local: { path: "/mnt/ssd/volumes/pvc-uid-data" } } } });
  });
});

describe("ephemeral volumes", () => {
  it("get claims that belong to their pod alone", () => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const volumeClaimTemplate = { metadata: { labels: { app: "web" } }, spec };
    const pod = makePod("web", { spec: { volumes: [{ name: "scratch", ephemeral: { volumeClaimTemplate } }] } });
    const [claim, ...others] = buildEphemeralClaims(pod);
    expect(others).toEqual([]);
    expect(claim).toMatchObject({
      metadata: {
        name: "web-scratch",
        namespace: "default",
        labels: { app: "web" },
        ownerReferences: [{ kind: "Pod", name: "web", uid: pod.metadata.uid, controller: true }],
      },
      spec,
    });
  });
});
