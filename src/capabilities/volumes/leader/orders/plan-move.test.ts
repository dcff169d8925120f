import { expect, it } from "vitest";
import { makeClaim, makeNode, makeVolume } from "#test/support/client/objects.ts";
import { dataSearchCondition } from "../../contract/volume-names.ts";
import { planMove } from "./plan-move.ts";

it.each([
  ["a command", [], /wait, or call that off with `bramble annotate pvc/],
  [
    "the search for its newest data",
    [{ type: dataSearchCondition, status: "True" }],
    /wait until it has its newest data/,
  ],
])("a move says what to do about a claim that is held by %s", (_, conditions, advice) => {
  const claim = makeClaim("data", {
    metadata: { annotations: { "bramble.io/copying": "held" } },
    spec: { volumeName: "pv" },
    status: { phase: "Bound", conditions },
  });
  const claimRef = { namespace: "default", name: "data", uid: claim.metadata.uid };
  const ordered = makeVolume("pv", {
    metadata: { labels: { "bramble.io/board": "b1" } },
    spec: { local: { path: "pv" }, claimRef, move: { id: "a", to: "b2", archive: "Always" } },
  });
  const nodes = ["b1", "b2"].map((name) =>
    makeNode(name, { status: { conditions: [{ type: "Ready", status: "True" }] } }),
  );
  const fleet = { nodes, volumes: [ordered], claims: [claim], pods: [], classes: [], workloads: [] };
  const facts = { fleet, waitedMs: () => 0, now: "" };
  const volume = { ...ordered, status: { ...ordered.status, move: planMove(ordered, facts)?.status } };
  expect(planMove(volume, facts)?.status.message).toMatch(advice);
});
