import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { demandOfAll, nodeAllocatable } from "#api/rules/scheduling/resource-demand.ts";
import { readRestoreRequest, restoreAnnotations } from "#capabilities/backups/contract/restoring.ts";
import { makeClaim, makeNode, makePod, makeStorageClass, makeVolume } from "#test/support/client/objects.ts";
import { resolvePodClaims } from "./claims.ts";
import { planPlacement } from "./plan.ts";

/** What is decided for `pod`, in one line; `on` is what runs where already. */
function decide(
  pod: Pod,
  nodes: readonly Node[],
  on: Readonly<Record<string, Pod[]>> = {},
  volumes: PersistentVolume[] = [],
): string {
  const decision = planPlacement(
    { pod, volumes, namespaceLabels: (name) => ({ "kubernetes.io/metadata.name": name }) },
    nodes.map((node) => ({ node, pods: on[node.metadata.name] ?? [] })),
  );
  return decision.kind === "bind" ? decision.nodeName : decision.message;
}

const asking = (cpu: string, memory = "1Mi", name = `asks-${cpu}`) =>
  makePod(name, { spec: { containers: [{ name: "c", image: "i", resources: { requests: { cpu, memory } } }] } });
const limiting = (limits: object) =>
  makePod("limited", { spec: { containers: [{ name: "c", image: "i", resources: { limits, requests: limits } }] } });
const resources = { cpu: "4", memory: "1Gi", pods: "110" };
const withDisk = makeNode("b1", { status: { allocatable: { ...resources, "ephemeral-storage": "4Gi" } } });
const withCamera = makeNode("b2", {
  status: { capacity: { ...resources, "example.com/camera": "1" }, allocatable: resources },
});
const listening = (name: string, hostPort: number, change: object = {}) =>
  makePod(name, {
    spec: { containers: [{ name: "c", image: "i", ports: [{ containerPort: 80, hostPort, ...change }] }] },
  });
const sidecarListening = (name: string, hostPort: number) => {
  const container = { name: "s", image: "i", restartPolicy: "Always", ports: [{ containerPort: 80, hostPort }] };
  return makePod(name, { spec: { initContainers: [container], containers: [{ name: "c", image: "i" }] } });
};
const owned = (name: string) =>
  makePod(name, {
    metadata: {
      ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "web", controller: true }],
    },
  });
const pinnedVolume = makeVolume("v", {
  spec: {
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b2"] }] }],
      },
    },
  },
});

describe("planPlacement", () => {
  const b1 = makeNode("b1");
  const b2 = makeNode("b2");
  const b3 = makeNode("b3");
  const pod = makePod("p");
  it.each<{ story: string; decided: string; expected: string }>([
    { story: "of equal boards the first by name", decided: decide(pod, [b2, b1]), expected: "b1" },
    { story: "without boards", decided: decide(pod, []), expected: "no nodes available to schedule pods" },
    {
      story: "reasons are counted and sorted",
      decided: decide(makePod("p", { spec: { nodeSelector: { disk: "ssd" } } }), [
        b1,
        b2,
        makeNode("b3", { spec: { unschedulable: true } }),
      ]),
      expected:
        "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match Pod's node affinity/selector.",
    },
    {
      story: "taints are named",
      decided: decide(pod, [
        makeNode("b1", { spec: { taints: [{ key: "spare", value: "yes", effect: "NoSchedule" }] } }),
      ]),
      expected: "0/1 nodes are available: 1 node(s) had untolerated taint {spare: yes}.",
    },
    {
      story: "a taint that only advises keeps nobody away",
      decided: decide(pod, [makeNode("b1", { spec: { taints: [{ key: "spare", effect: "PreferNoSchedule" }] } })]),
      expected: "b1",
    },
    {
      story: "the board that holds the image",
      decided: decide(pod, [b1, makeNode("b2", { status: { images: [{ names: ["docker.io/library/hello:1"] }] } })]),
      expected: "b2",
    },
    {
      story: "the board without it, where the other one runs a pod of the same owner",
      decided: decide(owned("web-1"), [b2, makeNode("b1", { status: { images: [{ names: ["hello:1"] }] } })], {
        b1: [owned("web-0")],
      }),
      expected: "b2",
    },
    { story: "the emptier board", decided: decide(asking("1"), [b1, b2], { b1: [asking("2")] }), expected: "b2" },
    {
      story: "what does not fit",
      decided: decide(asking("3", "2Gi"), [b1], { b1: [asking("2")] }),
      expected: "0/1 nodes are available: 1 Insufficient cpu, 1 Insufficient memory.",
    },
    {
      story: "less than the whole disk",
      decided: decide(limiting({ "ephemeral-storage": "3Gi" }), [withDisk], {
        b1: [limiting({ "ephemeral-storage": "2Gi" })],
      }),
      expected: "0/1 nodes are available: 1 Insufficient ephemeral-storage.",
    },
    {
      story: "a device that no board has",
      decided: decide(limiting({ "example.com/camera": "1" }), [b1, b2]),
      expected: "0/2 nodes are available: 2 Insufficient example.com/camera.",
    },
    {
      story: "a device that people advertise on a board, once",
      decided: decide(limiting({ "example.com/camera": "1" }), [b1, withCamera]),
      expected: "b2",
    },
    {
      story: "a device that another pod has",
      decided: decide(limiting({ "example.com/camera": "1" }), [b1, withCamera], {
        b2: [limiting({ "example.com/camera": "1" })],
      }),
      expected: "0/2 nodes are available: 2 Insufficient example.com/camera.",
    },
    {
      story: "a full board",
      decided: decide(pod, [makeNode("b1", { status: { allocatable: { cpu: "1", memory: "1Gi", pods: "1" } } })], {
        b1: [makePod("q")],
      }),
      expected: "0/1 nodes are available: 1 Too many pods.",
    },
    {
      story: "a host port that is taken",
      decided: decide(listening("p", 80), [b1], { b1: [listening("q", 80)] }),
      expected: "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.",
    },
    {
      story: "a host port that is free elsewhere",
      decided: decide(listening("p", 80), [b1, b2], { b1: [listening("q", 80)] }),
      expected: "b2",
    },
    {
      story: "a host port that a sidecar has taken",
      decided: decide(sidecarListening("p", 80), [b1, b2], { b1: [sidecarListening("q", 80)] }),
      expected: "b2",
    },
    {
      story: "a host port that is taken on every address, by an empty one",
      decided: decide(listening("p", 80, { hostIP: "10.0.0.1" }), [b1, b2], {
        b1: [listening("q", 80, { hostIP: "" })],
      }),
      expected: "b2",
    },
    {
      story: "a host port that is taken on another address, or over another protocol",
      decided: decide(listening("p", 80, { hostIP: "10.0.0.1" }), [b1], {
        b1: [listening("q", 80, { hostIP: "10.0.0.2" }), listening("r", 80, { protocol: "UDP" })],
      }),
      expected: "b1",
    },
    {
      story: "away from siblings",
      decided: decide(owned("p"), [b1, b2, b3], { b1: [owned("q")], b2: [owned("r")] }),
      expected: "b3",
    },
    { story: "where its volume is", decided: decide(pod, [b1, b2], {}, [pinnedVolume]), expected: "b2" },
    {
      story: "its volume is elsewhere",
      decided: decide(pod, [b1], {}, [pinnedVolume]),
      expected: "0/1 nodes are available: 1 node(s) had volume node affinity conflict.",
    },
    {
      story: "by its own preference",
      decided: decide(
        makePod("p", {
          spec: {
            affinity: {
              nodeAffinity: {
                preferredDuringSchedulingIgnoredDuringExecution: [
                  {
                    weight: 50,
                    preference: {
                      matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b3"] }],
                    },
                  },
                ],
              },
            },
          },
        }),
        [b1, b2, b3],
      ),
      expected: "b3",
    },
  ])("$story → $expected", ({ decided, expected }) => {
    expect(decided).toBe(expected);
  });

  it("never promises more of a board than it has, however pods come", async () => {
    const demand = fc.record({ cpu: fc.integer({ min: 0, max: 3000 }), memory: fc.integer({ min: 0, max: 700 }) });
    await fc.assert(
      fc.property(fc.array(demand, { maxLength: 25 }), (demands) => {
        const on: Record<string, Pod[]> = { b1: [], b2: [], b3: [] };
        demands.forEach(({ cpu, memory }, index) => {
          const wanted = asking(`${cpu}m`, `${memory}Mi`, `p${index}`);
          on[decide(wanted, [b1, b2, b3], on)]?.push(wanted);
        });
        for (const node of [b1, b2, b3]) {
          const used = demandOfAll(on[node.metadata.name] ?? []);
          expect(used.cpuMilli).toBeLessThanOrEqual(nodeAllocatable(node).cpuMilli);
          expect(used.memoryBytes).toBeLessThanOrEqual(nodeAllocatable(node).memoryBytes);
        }
      }),
      { numRuns: 60 },
    );
  });
});

describe("claimsOf", () => {
  const user = makePod("p", { spec: { volumes: [{ name: "d", persistentVolumeClaim: { claimName: "data" } }] } });
  it.each([
    {
      story: "a claim that is not there",
      claim: undefined,
      classes: [],
      expected: 'persistentvolumeclaim "data" not found.',
    },
    {
      story: "a claim that waits for the pod",
      claim: makeClaim("data", { spec: { storageClassName: "local" } }),
      classes: [makeStorageClass("local")],
      expected: "",
    },
    {
      story: "a claim that should have been bound before",
      claim: makeClaim("data", { spec: { storageClassName: "fast" } }),
      classes: [makeStorageClass("fast", { volumeBindingMode: "Immediate" })],
      expected: "pod has unbound immediate PersistentVolumeClaims.",
    },
    {
      story: "a claim that copies a volume, on the board with that",
      claim: makeClaim("data", {
        spec: {
          storageClassName: "local",
          dataSource: { kind: "PersistentVolumeClaim", name: "origin" },
        },
      }),
      origin: "v",
      classes: [makeStorageClass("local")],
      expected: "v",
    },
    {
      story: "a claim that copies what is not there yet",
      claim: makeClaim("data", {
        spec: { storageClassName: "local", dataSource: { kind: "PersistentVolumeClaim", name: "origin" } },
      }),
      classes: [makeStorageClass("local")],
      expected: 'persistentvolumeclaim "data" waits for its data source "origin" to be bound.',
    },
    { story: "a bound claim", claim: makeClaim("data", { spec: { volumeName: "v" } }), classes: [], expected: "v" },
    {
      story: "a claim that names the volume of another namespace",
      claim: makeClaim("data", { spec: { volumeName: "v" } }),
      claimRef: { namespace: "shop", name: "data" },
      classes: [],
      expected: 'persistentvolume "v" belongs to another claim than "data".',
    },
    {
      story: "a claim that names the volume of an earlier claim of its name",
      claim: makeClaim("data", { spec: { volumeName: "v" } }),
      claimRef: { namespace: "default", name: "data", uid: "earlier" },
      classes: [],
      expected:
        'persistentvolume "v" belongs to an earlier claim "data": to bind it to this one, remove its spec.claimRef.uid.',
    },
    {
      story: "a claim for one pod, which another one uses",
      claim: makeClaim("data", { spec: { volumeName: "v", accessModes: ["ReadWriteOncePod"] } }),
      classes: [],
      expected: "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode.",
    },
    {
      story: "a claim that is being copied",
      claim: makeClaim("data", { metadata: { annotations: { "bramble.io/copying": "moving to b2" } } }),
      classes: [],
      expected: 'persistentvolumeclaim "data" is being copied (moving to b2).',
    },
    {
      story: "a claim without a volume that waits for a backup",
      claim: makeClaim("data", {
        metadata: { annotations: restoreAnnotations({ schedule: "nightly", backup: "3f9a01c2" }) },
        spec: { storageClassName: "local" },
      }),
      classes: [makeStorageClass("local")],
      expected: "",
    },
  ])("$story", ({ claim, origin, claimRef, classes, expected }) => {
    const decision = resolvePodClaims(user, {
      claim: (_, name) => (name === "origin" ? makeClaim(name, { spec: { volumeName: origin } }) : claim),
      volume: () => ({
        ...pinnedVolume,
        spec: {
          ...pinnedVolume.spec,
          claimRef: claimRef ?? { namespace: "default", name: origin ? "origin" : "data" },
        },
      }),
      storageClass: (name) => classes.find(({ metadata }) => metadata.name === name),
      reservedVolume: () => undefined,
      hasBoard: () => true,
      users: () => [makePod("other", { spec: { ...user.spec, nodeName: "b1" } })],
      isFilledOnBoard: (each) => readRestoreRequest(each) !== undefined,
    });
    expect(
      decision.kind === "wait" ? decision.message : decision.volumes.map(({ metadata }) => metadata.name).join(),
    ).toBe(expected);
  });
});

describe("a pod whose claim has no volume yet", () => {
  const claim = makeClaim("data", { spec: { storageClassName: "local", resources: { requests: { storage: "5Gi" } } } });
  const node = (name: string, disk: string) =>
    makeNode(name, {
      metadata: { labels: { "kubernetes.io/hostname": name, disk: name === "b2" ? "ssd" : "card" } },
      status: { capacity: { cpu: "4", memory: "4Gi", pods: "110", "ephemeral-storage": disk } },
    });
  const fleet = [node("b1", "8Gi"), node("b2", "64Gi")].map((each) => ({ node: each, pods: [] }));
  const { nodeAffinity } = pinnedVolume.spec;
  const freeOnB2 = makeVolume("free", {
    spec: { storageClassName: "local", capacity: { storage: "5Gi" }, nodeAffinity },
  });
  const place = (
    storageClass: StorageClass,
    freeVolumes: PersistentVolume[] = [],
    claimedBytes = (_: string) => 0,
    boards = fleet,
    wanted = claim,
  ) =>
    planPlacement(
      {
        pod: makePod("p"),
        volumes: [],
        namespaceLabels: () => undefined,
        unbound: { newVolumes: [{ claim: wanted, storageClass }], freeVolumes, claimedBytes },
      },
      boards,
    );
  const ssd = [{ matchLabelExpressions: [{ key: "disk", values: ["ssd"] }] }];

  it("goes where the disk has room for what is claimed", () => {
    const onB1 = (name: string) => (name === "b1" ? 4 * 2 ** 30 : 0);
    expect(place(makeStorageClass("local"))).toMatchObject({ nodeName: "b1" });
    expect(place(makeStorageClass("local"), [], onB1)).toMatchObject({ nodeName: "b2" });
    // Sizes are not enforced: where no disk has space for all claims, the pod starts all the same.
    expect(place(makeStorageClass("local"), [], () => 60 * 2 ** 30)).toMatchObject({ nodeName: "b1" });
    const small = [{ node: node("b1", "4Gi"), pods: [] }];
    expect(place(makeStorageClass("local"), [], () => 0, small)).toMatchObject({
      message: expect.stringContaining("1 node(s) did not have enough free storage"),
    });
  });

  it("goes to the volume that was created for a pod that is gone", () => {
    const pod = makePod("p", { spec: { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] } });
    const decision = resolvePodClaims(pod, {
      claim: () => claim,
      volume: () => undefined,
      reservedVolume: () => pinnedVolume,
      hasBoard: () => true,
      storageClass: () => makeStorageClass("local"),
      users: () => [],
    });
    expect(decision).toEqual({ kind: "volumes", volumes: [pinnedVolume], newVolumes: [] });
  });

  it("goes where its class has volumes", () => {
    expect(place(makeStorageClass("local", { allowedTopologies: ssd }))).toMatchObject({ nodeName: "b2" });
    const byHand = makeStorageClass("local", { provisioner: "kubernetes.io/no-provisioner" });
    expect(place(byHand, [freeOnB2])).toMatchObject({ nodeName: "b2" });
    const message = expect.stringContaining("2 node(s) didn't find available persistent volumes to bind");
    expect(place(byHand)).toMatchObject({ message });
    const block: typeof claim = { ...claim, spec: { ...claim.spec, volumeMode: "Block" } };
    expect(place(makeStorageClass("local"), [], undefined, fleet, block)).toMatchObject({ message });
  });
});
