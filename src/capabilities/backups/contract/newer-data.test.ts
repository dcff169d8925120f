import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import {
  beginChosenBranch,
  beginLineage,
  formatPosition,
  stepPosition,
} from "#capabilities/volumes/contract/position.ts";
import { describeNewerData } from "./newer-data.ts";

const saved = beginLineage("a");
const origin = { namespace: "shop", claim: "db" };
const moved = beginChosenBranch({ parent: beginLineage("b"), replaced: undefined, others: [] }, "c");
const ofEarlierClaim = { id: "01d", name: "pvc-1", origin, position: moved, reason: "deleted", keepMs: 1 };
const ofClaim = { ...ofEarlierClaim, id: "77a5b1", name: "pvc-2", position: stepPosition(saved, "a") };

function describeTrash(trash: readonly object[]): string | undefined {
  const metadata = { name: "b1", annotations: { "bramble.io/volumes": JSON.stringify({ trash }) } };
  const nodes = [nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata })];
  return describeNewerData(
    { claim: { namespace: "shop", name: "db" }, volumeName: undefined, volumes: [], nodes },
    { claim: "shop/db", snapshot: "0000000c", files: 1, bytes: 1, position: formatPosition(saved) },
  );
}

it("does not call the data of an earlier claim of the same name newer than the backup", () => {
  expect(describeTrash([ofEarlierClaim])).toContain("b1 may have newer data");
});

it("names data that is known to be newer before data that may be", () => {
  expect(describeTrash([ofEarlierClaim, ofClaim])).toMatch(/b1 has newer data.*trash restore 77a5b1/);
});
