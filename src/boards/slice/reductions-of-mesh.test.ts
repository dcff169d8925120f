import { expect, it } from "vitest";
import { placeReport } from "#api/board-place.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { fleetObject, peerNode } from "./reductions.ts";

function nodeIn(lan: string) {
  const node = makeNode("b1");
  return { ...node, metadata: { ...node.metadata, annotations: placeReport.entry({ lan }) } };
}

it("a place that is too long is not passed on, and its own board cannot read it either", () => {
  expect(peerNode(nodeIn("x")).metadata["annotations"]).toEqual(placeReport.entry({ lan: "x" }));
  const inflated = nodeIn("x".repeat(9_000));
  expect(peerNode(inflated).metadata["annotations"]).toEqual({});
  expect(placeReport.read(inflated).state).toBe("unreadable");
});

it("tells a board of the previous release that the voters pass notes on, so that it plans the same paths", () => {
  const voter = { node: "b1", address: "10.99.0.1:8883", isOffline: true };
  expect(fleetObject([voter])["spec"]).toEqual({ voters: [{ ...voter, passesNotes: true }] });
});
