import { describe, expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { isDeviceResource } from "#capabilities/devices/contract/pod-devices.ts";
import { makeNode, makePod, makeVolume } from "#test/support/client/objects.ts";
import {
  planEventReport,
  planNodeReport,
  planPodGoneReport,
  planPodStatusReport,
  planVolumeGoneReport,
  wireGuardKeysOf,
  withoutForeignKey,
} from "./plan.ts";

const deletionTimestamp = "2026-01-01T00:00:00Z";
const pod = makePod("p", {
  spec: { nodeName: "b1" },
  status: { phase: "Running", qosClass: "BestEffort", conditions: [{ type: "PodScheduled", status: "True" }] },
});
const volume = (metadata: Record<string, unknown>) =>
  makeVolume("v", {
    metadata: { labels: { "bramble.io/board": "b1" }, finalizers: ["bramble.io/local-volume"], ...metadata },
  });

const recycled = (phase: string) =>
  makeVolume("v", {
    metadata: { annotations: { "bramble.io/used-on": "b1,b2" } },
    spec: { persistentVolumeReclaimPolicy: "Recycle" },
    status: { phase },
  });

it("Ready stays the last condition of a Node that gets further ones", () => {
  const withConditions = (...types: string[]) =>
    nodeSchema.parse({
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: "b1" },
      status: { conditions: types.map((type) => ({ type, status: "True" })) },
    });
  const decision = planNodeReport("b1", withConditions("Degraded", "Ready"), withConditions("Ready"), {}, []);
  expect(decision).toMatchObject({ status: { conditions: [{ type: "Degraded" }, { type: "Ready" }] } });
});

it("a Node has the features of its board's last report", () => {
  const declaring = (declaredFeatures: readonly string[]) =>
    nodeSchema.parse({
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: "b1" },
      status: { declaredFeatures },
    });
  const current = declaring(["Rekey", "Trash"]);
  expect(planNodeReport("b1", current, current, {}, [])).toEqual({ kind: "unchanged" });
  const earlier = declaring(["Trash"]);
  expect(planNodeReport("b1", earlier, current, {}, [])).toEqual({ kind: "update", status: earlier.status });
});

it("a board cannot report how far its own drain has got", () => {
  const draining = (phase: string) =>
    makeNode("b1", { status: { drain: { id: "a", phase, message: "", pods: [], moves: [], left: [] } } });
  expect(planNodeReport("b1", draining("Drained"), draining("Draining"), {}, [])).toEqual({ kind: "unchanged" });
  expect(planNodeReport("b1", draining("Drained"), undefined, {}, [])).not.toHaveProperty("node.status.drain");
});

describe("what a board may say", () => {
  it.each([
    {
      story: "of its own pod",
      kind: planPodStatusReport("b1", "uid-p", { phase: "Failed" }, pod, []).kind,
      expected: "update",
    },
    {
      story: "of another board's pod",
      kind: planPodStatusReport("b2", "uid-p", { phase: "Failed" }, pod, []).kind,
      expected: "refused",
    },
    {
      story: "of a pod that is another one by now",
      kind: planPodStatusReport("b1", "uid-before", { phase: "Failed" }, pod, []).kind,
      expected: "unchanged",
    },
    {
      story: "nonsense",
      kind: planPodStatusReport("b1", "uid-p", { phase: "Happy" }, pod, []).kind,
      expected: "refused",
    },
    {
      story: "what is known",
      kind: planPodStatusReport("b1", "uid-p", { phase: "Running" }, pod, []).kind,
      expected: "unchanged",
    },
    { story: "that a living pod is gone", kind: planPodGoneReport("b1", "uid-p", pod).kind, expected: "refused" },
    {
      story: "that a deleted pod is gone",
      kind: planPodGoneReport(
        "b1",
        "uid-p",
        makePod("p", { metadata: { deletionTimestamp }, spec: { nodeName: "b1" } }),
      ).kind,
      expected: "remove",
    },
    {
      story: "that another board's pod is gone",
      kind: planPodGoneReport(
        "b2",
        "uid-p",
        makePod("p", { metadata: { deletionTimestamp }, spec: { nodeName: "b1" } }),
      ).kind,
      expected: "refused",
    },
    {
      story: "that a deleted volume is gone",
      kind: planVolumeGoneReport("b1", "uid-v", volume({ deletionTimestamp })).kind,
      expected: "release",
    },
    {
      story: "that a volume in use is gone",
      kind: planVolumeGoneReport("b1", "uid-v", volume({})).kind,
      expected: "refused",
    },
    {
      story: "that another board's volume is gone",
      kind: planVolumeGoneReport("b2", "uid-v", volume({ deletionTimestamp })).kind,
      expected: "refused",
    },
    {
      story: "that a volume to be recycled is empty",
      kind: planVolumeGoneReport("b1", "uid-v", recycled("Released")).kind,
      expected: "reclaimed",
    },
    {
      story: "… and not one that serves a claim",
      kind: planVolumeGoneReport("b1", "uid-v", recycled("Bound")).kind,
      expected: "refused",
    },
    {
      story: "… or that the board has never used",
      kind: planVolumeGoneReport("b3", "uid-v", recycled("Released")).kind,
      expected: "refused",
    },
    {
      story: "of another node",
      kind: planNodeReport("b1", makeNode("b2"), undefined, {}, []).kind,
      expected: "refused",
    },
    {
      story: "of itself for the first time",
      kind: planNodeReport("b1", makeNode("b1"), undefined, {}, []).kind,
      expected: "create",
    },
    {
      story: "of itself, unchanged",
      kind: planNodeReport("b1", makeNode("b1"), makeNode("b1"), {}, []).kind,
      expected: "unchanged",
    },
  ])("$story: $kind", ({ kind, expected }) => {
    expect(kind).toBe(expected);
  });

  it("gives a new node the labels it joined with, but none that draws pods to it, and an old node none", () => {
    const first = { zone: "attic", "node-role.kubernetes.io/voter": "" };
    const named = makeNode("b1", { metadata: { labels: { "kubernetes.io/hostname": "b1" } } });
    expect(planNodeReport("b1", named, undefined, first, [])).toMatchObject({
      node: { metadata: { labels: { zone: "attic", "kubernetes.io/hostname": "b1" } } },
    });
    expect(planNodeReport("b1", named, undefined, first, [])).not.toHaveProperty([
      "node",
      "metadata",
      "labels",
      "node-role.kubernetes.io/voter",
    ]);
    expect(planNodeReport("b1", named, named, first, []).kind).toBe("unchanged");
  });

  it("leaves a WireGuard key to the board that has it", () => {
    const key = "bramble.io/wireguard-public-key";
    const claiming = (name: string) => makeNode(name, { metadata: { annotations: { [key]: "k2", note: "x" } } });
    expect(withoutForeignKey("b1", claiming("b1"), () => [claiming("b2")])).toMatchObject({
      reported: { metadata: { annotations: { note: "x" } } },
      owner: "b2",
    });
    expect(withoutForeignKey("b2", claiming("b2"), () => [claiming("b2")])).toEqual({
      reported: claiming("b2"),
      owner: undefined,
    });
  });

  it.each([
    ["as its next one", "bramble.io/wireguard-next-public-key", "bramble.io/wireguard-public-key"],
    ["that the other has announced", "bramble.io/wireguard-public-key", "bramble.io/wireguard-next-public-key"],
  ])("takes no other board's key %s", (_, taken, owned) => {
    const other = makeNode("b2", { metadata: { annotations: { [owned]: "k2" } } });
    const reported = makeNode("b1", { metadata: { annotations: { [taken]: "k2" } } });
    const decision = withoutForeignKey("b1", reported, (key) => (wireGuardKeysOf(other).includes(key) ? [other] : []));
    expect([decision.owner, JSON.stringify(decision.reported).includes("k2")]).toEqual(["b2", false]);
  });

  it.each([undefined, makeNode("b1")])("gives itself no orders in annotations", (current) => {
    const own = { "bramble.io/wireguard-endpoint": "10.0.0.1:51820", "bramble.io/volumes": "{}" };
    const orders = { "bramble.io/voter": "invited", "bramble.io/share-images": "true" };
    const reported = makeNode("b1", { metadata: { annotations: { ...own, ...orders } } });
    const decision = planNodeReport("b1", reported, current, {}, [{ reportedAnnotations: ["bramble.io/volumes"] }]);
    expect(decision).toHaveProperty(current ? "metadata.annotations" : "node.metadata.annotations", own);
  });

  it.each([
    { kind: "Node", name: "b2" },
    { kind: "Deployment", name: "web" },
  ])("reports no event of $kind $name", (involvedObject) => {
    const event = { apiVersion: "v1", kind: "Event", metadata: { name: "e" }, involvedObject };
    expect(planEventReport("b1", event)).toMatchObject({ why: expect.stringContaining("cannot report events") });
  });

  it("keeps conditions and classes that the board does not speak of", () => {
    const decision = planPodStatusReport(
      "b1",
      "uid-p",
      { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      pod,
      [],
    );
    expect(decision).toMatchObject({
      status: {
        qosClass: "BestEffort",
        conditions: [
          { type: "PodScheduled", status: "True" },
          { type: "Ready", status: "True" },
        ],
      },
    });
  });

  it("keeps devices that people advertise on the board, and lets all of them be promised", () => {
    const own = { cpu: "4", memory: "1Gi", pods: "110" };
    const current = makeNode("b1", { status: { capacity: { ...own, "example.com/camera": "2" }, allocatable: own } });
    const reported = makeNode("b1", { status: { capacity: { ...own, cpu: "8" }, allocatable: own } });
    expect(planNodeReport("b1", reported, current, {}, [])).toMatchObject({
      status: {
        capacity: { cpu: "8", "example.com/camera": "2" },
        allocatable: { cpu: "4", "example.com/camera": "2" },
      },
    });
  });

  it("drops a Device that the board no longer offers", () => {
    const advertised = { "example.com/camera": "2" };
    const current = makeNode("b1", { status: { capacity: { ...advertised, "devices.bramble.io/zigbee": "1" } } });
    const hooks = [{ isReportedResource: isDeviceResource }];
    const decision = planNodeReport("b1", makeNode("b1", { status: { capacity: {} } }), current, {}, hooks);
    expect(decision.kind === "update" && decision.status?.capacity).toEqual(advertised);
  });

  it("keeps labels and taints that a person gave the node", () => {
    const current = makeNode("b1", { metadata: { labels: { disk: "ssd", "kubernetes.io/arch": "amd64" } } });
    const reported = makeNode("b1", {
      metadata: {
        labels: { "kubernetes.io/arch": "arm64" },
        annotations: { "bramble.io/wireguard-endpoint": "10.99.0.1:51820" },
      },
    });
    expect(planNodeReport("b1", reported, current, {}, [])).toMatchObject({
      kind: "update",
      metadata: {
        labels: { disk: "ssd", "kubernetes.io/arch": "arm64" },
        annotations: { "bramble.io/wireguard-endpoint": "10.99.0.1:51820" },
        uid: "uid-b1",
      },
      status: undefined,
    });
  });

  it("names the board as the source of its events", () => {
    const event = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name: "e", namespace: "default" },
      involvedObject: { kind: "Pod" },
      source: { host: "b9" },
    };
    expect(planEventReport("b1", event)).toMatchObject({ kind: "record", event: { source: { host: "b1" } } });
  });
});
