import { expect, it } from "vitest";
import { placeReport } from "#api/board-place.ts";
import { ownFeatures } from "#api/declared-features.ts";
import type { Node } from "#api/kinds/node.ts";
import { placeAnnotation } from "#api/mesh-annotations.ts";
import { voterOnlyRecord } from "#api/rules/voter-only.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { peerNode } from "./reductions.ts";
import { describeRelays } from "./relay-voters.ts";

const earlierFeatures = ownFeatures.filter((name) => name !== "QuietTunnels");
const voters = ["b1", "nas"].map((node) => ({ node, address: `${node}:8883` }));

function nodeWith(features: readonly string[], ready: "True" | "Unknown" = "True"): Node {
  const { metadata, status, ...rest } = makeNode("b1");
  return {
    ...rest,
    metadata: { ...metadata, annotations: { [placeAnnotation]: "{}" } },
    status: { ...status, declaredFeatures: [...features], conditions: [{ type: "Ready", status: ready }] },
  };
}

function describeWith(board: Node, features: readonly string[]) {
  const record = voterOnlyRecord({
    node: "nas",
    voterId: "nas.1",
    version: "0.8.0",
    features: [...features],
    health: [],
  });
  const records = new Map([[`${record.metadata.namespace}/${record.metadata.name}`, record]]);
  return describeRelays(voters, new Map([["b1", board]]), records);
}

it("boards hear of notes and of lost relays only once every voter can pass notes on", () => {
  expect(describeWith(nodeWith(earlierFeatures, "Unknown"), ownFeatures)).toEqual(voters);
  expect(describeWith(nodeWith(ownFeatures), earlierFeatures)).toEqual(voters);
  expect(describeWith(nodeWith(ownFeatures, "Unknown"), ownFeatures)).toMatchObject([
    { passesNotes: true, isOffline: true },
    { passesNotes: true, isOffline: false },
  ]);
});

it("the place of a board that has gone back to an earlier release is not passed on", () => {
  expect(peerNode(nodeWith(ownFeatures)).metadata["annotations"]).toEqual({ [placeAnnotation]: "{}" });
  expect(peerNode(nodeWith(earlierFeatures)).metadata["annotations"]).toEqual({});
});

it("a place that is too long is not passed on, and its own board cannot read it either", () => {
  const node = nodeWith(ownFeatures);
  const annotations = placeReport.entry({ lan: "x".repeat(9_000) });
  const inflated = { ...node, metadata: { ...node.metadata, annotations } };
  expect(Object.keys(peerNode(inflated).metadata["annotations"] ?? {})).toEqual([]);
  expect(placeReport.read(inflated).state).toBe("unreadable");
});
