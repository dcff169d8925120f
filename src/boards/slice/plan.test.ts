import { hash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Namespace } from "#api/kinds/namespace.ts";
import type { NetworkPolicy } from "#api/kinds/networking/network-policy.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type SliceObject, sliceInventory, sliceKey, sliceMessageSchema } from "#protocol/board-link.ts";
import {
  makeClaim,
  makeNamespace,
  makeNode,
  makePod,
  makePolicy,
  makeVolume,
  readyConditions,
} from "#test/support/client/objects.ts";
import { Peers } from "./peers.ts";
import { planChange, planSlice, type Slice, type SliceSource, toSentSlice } from "./plan.ts";
import { SliceDigest } from "./slice-digest.ts";
import { encodeWhole } from "./slice-message.ts";

interface Content {
  readonly nodes?: readonly Node[];
  readonly pods?: readonly Pod[];
  readonly referenced?: Readonly<Record<string, ApiObject>>;
  readonly volumes?: readonly PersistentVolume[];
  readonly namespaces?: readonly Namespace[];
  readonly policies?: readonly NetworkPolicy[];
}

function worldOf(content: Content): SliceSource {
  const { nodes = [], pods = [], referenced = {}, volumes = [], namespaces = [], policies = [] } = content;
  return {
    node: (name) => nodes.find(({ metadata }) => metadata.name === name),
    peers: () => new Peers(nodes),
    podsOn: (board) => pods.filter((pod) => pod.spec.nodeName === board),
    referenced: (kind, namespace, name) => referenced[`${kind} ${namespace}/${name}`],
    volume: (name) => volumes.find((volume) => volume.metadata.name === name),
    volumesOn: (board) => volumes.filter((volume) => volume.metadata.labels?.["bramble.io/board"] === board),
    voters: () => [{ node: "b1", address: "10.99.0.1:8883" }],
    namespace: (name) => namespaces.find(({ metadata }) => metadata.name === name),
    hooks: [],
    policiesIn: (namespace) => policies.filter(({ metadata }) => metadata.namespace === namespace),
  };
}

/** As a board receives them. */
function objectsOf(slice: Slice): readonly SliceObject[] {
  const pieces = encodeWhole({ session: "s", sequence: 0, digest: "" }, slice);
  const message = sliceMessageSchema.parse(JSON.parse(Buffer.concat(pieces).toString()));
  return message.type === "whole" ? message.objects : [];
}

const byKey = (slice: Slice) => new Map(objectsOf(slice).map((object) => [sliceKey(object), object]));
const keys = (slice: Slice) => Array.from(byKey(slice).keys()).sort();
const versionOf = (content: Content, key: string) =>
  byKey(planSlice("b1", worldOf(content))).get(key)?.metadata.resourceVersion;
const named = (kind: string, name: string): ApiObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "default", resourceVersion: "7" },
});

describe("planSlice", () => {
  const user = makePod("user", {
    spec: {
      nodeName: "b1",
      imagePullSecrets: [{ name: "pull" }],
      containers: [
        {
          name: "c",
          image: "i",
          envFrom: [{ configMapRef: { name: "settings" } }],
          env: [{ name: "KEY", valueFrom: { secretKeyRef: { name: "keys", key: "k" } } }],
        },
      ],
      volumes: [
        { name: "a", projected: { sources: [{ configMap: { name: "files" } }, { secret: { name: "certs" } }] } },
        { name: "b", persistentVolumeClaim: { claimName: "data" } },
        { name: "c", configMap: { name: "absent", optional: true } },
      ],
    },
  });
  const referenced = {
    "Secret default/pull": named("Secret", "pull"),
    "Secret default/keys": named("Secret", "keys"),
    "Secret default/certs": named("Secret", "certs"),
    "Secret default/unused": named("Secret", "unused"),
    "ConfigMap default/settings": named("ConfigMap", "settings"),
    "ConfigMap default/files": named("ConfigMap", "files"),
    "PersistentVolumeClaim default/data": makeClaim("data", { spec: { volumeName: "disk" } }),
  };
  const volumes = [
    makeVolume("disk", { spec: { claimRef: { namespace: "default", name: "data" } } }),
    makeVolume("left", { metadata: { labels: { "bramble.io/board": "b1" } } }),
    makeVolume("other", { metadata: { labels: { "bramble.io/board": "b2" } } }),
  ];

  it("holds the board's pods with all they name, its volumes, and every board", () => {
    const slice = planSlice(
      "b1",
      worldOf({
        nodes: [makeNode("b1"), makeNode("b2")],
        pods: [user, makePod("elsewhere", { spec: { nodeName: "b2" } })],
        referenced,
        volumes,
      }),
    );
    expect(keys(slice)).toEqual(
      [
        "ConfigMap default/files",
        "ConfigMap default/settings",
        "Fleet /fleet",
        "Node /b1",
        "Node /b2",
        "PersistentVolume /disk",
        "PersistentVolume /left",
        "PersistentVolumeClaim default/data",
        "Pod default/user",
        "Secret default/certs",
        "Secret default/keys",
        "Secret default/pull",
      ].sort(),
    );
  });

  it("shows of other boards only what the mesh needs, under a version that nothing else changes", () => {
    const annotations = { "bramble.io/wireguard-public-key": "K", "example.com/note": "private" };
    const peer = (status: Record<string, unknown>) =>
      makeNode("b2", {
        metadata: { annotations },
        spec: { podCIDR: "10.42.2.0/24" },
        status: { addresses: [{ type: "InternalIP", address: "10.99.0.2" }], ...status },
      });
    const slice = planSlice("b1", worldOf({ nodes: [peer({})] }));
    expect(byKey(slice).get("Node /b2")).toEqual({
      apiVersion: "v1",
      kind: "Node",
      metadata: {
        name: "b2",
        annotations: { "bramble.io/wireguard-public-key": "K" },
        resourceVersion: expect.any(String),
      },
      spec: { podCIDR: "10.42.2.0/24" },
      status: { addresses: [{ type: "InternalIP", address: "10.99.0.2" }] },
    });
    const calm = versionOf({ nodes: [peer({})] }, "Node /b2");
    expect(versionOf({ nodes: [peer({ conditions: [{ type: "Ready", status: "Unknown" }] })] }, "Node /b2")).toBe(calm);
    expect(
      versionOf({ nodes: [peer({ addresses: [{ type: "InternalIP", address: "10.99.0.9" }] })] }, "Node /b2"),
    ).not.toBe(calm);
  });

  it("does not send a board its own word about a pod, but sends what others said", () => {
    const pod = (extra: Parameters<typeof makePod>[1]) =>
      makePod("p", { ...extra, spec: { nodeName: "b1", ...extra?.spec } });
    const version = (extra: Parameters<typeof makePod>[1]) => versionOf({ pods: [pod(extra)] }, "Pod default/p");
    const calm = version({});
    expect(
      version({ metadata: { resourceVersion: "9" }, status: { phase: "Running", conditions: [...readyConditions] } }),
    ).toBe(calm);
    expect(version({ status: { phase: "Succeeded" } })).not.toBe(calm);
    expect(version({ metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } })).not.toBe(calm);
    expect(version({ metadata: { labels: { a: "b" } } })).not.toBe(calm);
  });

  it("brings the policies that select the board's pods, and the labels of their namespaces", () => {
    const content: Content = {
      pods: [
        makePod("web", { metadata: { labels: { app: "web" } }, spec: { nodeName: "b1" } }),
        makePod("agent", { metadata: { namespace: "tools" }, spec: { nodeName: "b1", hostNetwork: true } }),
      ],
      namespaces: [makeNamespace("default", { team: "a" }), makeNamespace("tools"), makeNamespace("unused")],
      policies: [
        makePolicy("web", { podSelector: { matchLabels: { app: "web" } } }),
        makePolicy("db", { podSelector: { matchLabels: { app: "db" } } }),
        makePolicy("all", {}, "tools"),
      ],
    };
    const slice = byKey(planSlice("b1", worldOf(content)));
    const networking = Array.from(slice.keys()).filter((key) => /^(NetworkPolicy|Namespace) /.test(key));
    expect(networking).toEqual(["NetworkPolicy default/web", "Namespace /default", "Namespace /tools"]);
    expect(slice.get("Namespace /default")?.metadata["labels"]).toMatchObject({ team: "a" });
    expect(keys(planSlice("b1", worldOf({ ...content, policies: [] })))).not.toContain("Namespace /default");
  });

  it("hides that a volume is to be deleted while its claim still uses it", () => {
    const going = (phase: string) =>
      makeVolume("v", {
        metadata: { labels: { "bramble.io/board": "b1" }, deletionTimestamp: "2026-01-01T00:00:00Z" },
        status: { phase },
      });
    const shown = (phase: string) =>
      byKey(planSlice("b1", worldOf({ volumes: [going(phase)] }))).get("PersistentVolume /v")?.metadata[
        "deletionTimestamp"
      ];
    expect([shown("Bound"), shown("Released")]).toEqual([undefined, "2026-01-01T00:00:00Z"]);
  });
});

describe("planChange", () => {
  it("turns any slice into any other, and finds nothing more to do", async () => {
    const version = fc.constantFrom("1", "2", "3");
    const podNames = fc.constantFrom("a", "b", "c", "d", "e");
    const nodeNames = fc.constantFrom("b1", "b10", "b2", "b-1", "c");
    const slice = fc.record({ pods: fc.dictionary(podNames, version), nodes: fc.dictionary(nodeNames, version) });
    const sliceOf = ({ pods, nodes }: Record<"pods" | "nodes", Record<string, string>>): Slice =>
      planSlice(
        "b1",
        worldOf({
          pods: Object.entries(pods).map(([name, label]) =>
            makePod(name, { metadata: { labels: { label } }, spec: { nodeName: "b1" } }),
          ),
          nodes: Object.entries(nodes).map(([name, index]) =>
            makeNode(name, { metadata: { resourceVersion: index }, spec: { podCIDR: `10.42.${index}.0/24` } }),
          ),
        }),
      );
    const versions = (objects: Iterable<SliceObject>) =>
      new Map(Array.from(objects, (object) => [sliceKey(object), object.metadata.resourceVersion]));
    await fc.assert(
      fc.property(slice, slice, (first, second) => {
        const from = sliceOf(first);
        const to = sliceOf(second);
        const change = planChange(toSentSlice(from), to);
        const held = byKey(from);
        for (const key of change?.removes ?? []) expect(held.delete(key)).toBe(true);
        for (const object of change?.upserts ?? []) held.set(sliceKey(object), object);
        expect(versions(held.values())).toEqual(versions(objectsOf(to)));
        expect(planChange(toSentSlice(to), to)).toBeUndefined();
        const digest = new SliceDigest();
        // The peers that a board has may be older than its own Node, or lack it.
        const late = to.own.has("Node /b1") ? { own: to.own, peers: from.peers } : from;
        for (const each of [from, late, to]) {
          expect(byKey(each).size).toBe(objectsOf(each).length);
          expect(digest.digestOf(each)).toBe(hash("sha256", sliceInventory(objectsOf(each))));
        }
      }),
      { numRuns: 40 },
    );
  });
});
