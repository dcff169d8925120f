import { expect, it } from "vitest";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { makeClaim, makeNode, makePod, makeVolume } from "#test/support/client/objects.ts";
import { describeSplit, type SplitFacts } from "./plan.ts";

const podOn = (nodeName: string, metadata = {}) =>
  makePod(`db-${nodeName}`, { metadata, spec: { nodeName }, status: { phase: "Running" } });
const reporting = (name: string, report: object) =>
  makeNode(name, {
    metadata: {
      labels: { "kubernetes.io/hostname": name },
      annotations: { "bramble.io/volumes": JSON.stringify(report) },
    },
  });
const provisioned = makeVolume("pv", { metadata: { labels: { "bramble.io/board": "b1" } } });
const hostPath = (spec = {}) => makeVolume("pv", { spec: { local: undefined, hostPath: { path: "/srv" }, ...spec } });
const withStray = reporting("b2", { strays: [{ id: "0000000a", name: "pv" }] });
const both = [podOn("b1"), podOn("b2")];
const ofDaemonSet = {
  ownerReferences: [{ apiVersion: "apps/v1", kind: "DaemonSet", name: "d", uid: "1", controller: true }],
};

function describe(change: Partial<SplitFacts>): string | undefined {
  const nodes = [makeNode("b1"), makeNode("b2")];
  return describeSplit({ volume: provisioned, claim: makeClaim("data"), pods: [podOn("b1")], nodes, ...change });
}

it.each<[string, Partial<SplitFacts>, RegExp]>([
  ["a pod on another board", { pods: both }, /on b1, .* on b2\. `bramble delete pod db-b2 -n default`/],
  [
    "a second directory",
    { nodes: [makeNode("b1"), withStray] },
    /on b1, and b2 .*`bramble volume adopt 0000000a --as data-b2`/,
  ],
  ["a host path on two boards", { volume: hostPath(), pods: both }, /\/srv on b1 and b2.*`bramble patch pv pv/],
  [
    "a pod that stayed after that remedy",
    { volume: hostPath({ nodeAffinity: nodeAffinityForBoard("b1") }), pods: both },
    /on b1, .* on b2\. `bramble delete pod db-b2 -n default`/,
  ],
])("names both places and a remedy for %s", (_, change, message) => {
  expect(describe(change)).toMatch(message);
});

it.each<[string, Partial<SplitFacts>]>([
  ["a claim on one board", {}],
  ["the only directory of a claim", { nodes: [reporting("b1", { missing: [{ volume: "pv" }] }), withStray] }],
  [
    "a claim that is moving",
    { pods: both, claim: makeClaim("data", { metadata: { annotations: { "bramble.io/copying": "moving" } } }) },
  ],
  ["the host path of a DaemonSet", { volume: hostPath(), pods: [podOn("b1", ofDaemonSet), podOn("b2", ofDaemonSet)] }],
  ["a host path that is only read", { volume: hostPath({ accessModes: ["ReadOnlyMany"] }), pods: both }],
])("says nothing of %s", (_, change) => {
  expect(describe(change)).toBeUndefined();
});
