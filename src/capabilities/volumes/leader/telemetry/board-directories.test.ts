import { expect, it } from "vitest";
import type { Node } from "#api/kinds/node.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { listLosses } from "#protocol/telemetry/data-losses.ts";
import { makeNode, makeVolume } from "#test/support/client/objects.ts";
import { listBoardDirectories } from "./board-directories.ts";
import { findUnclaimedVolumeTrouble } from "./unclaimed-volumes.ts";

const at = (counter: number) => ({ lineage: "0a", generation: 0, mark: "0b", counter, parents: [] });
const claimRef = (name: string) => ({ namespace: "shop", name });
const onBoard = (board: string) => ({ labels: { "bramble.io/board": board } });
const retained = makeVolume("pv-old", {
  metadata: onBoard("b3"),
  spec: { claimRef: claimRef("old"), persistentVolumeReclaimPolicy: "Retain" },
  status: { phase: "Released" },
});
const bound = makeVolume("pv-db", {
  metadata: onBoard("b1"),
  spec: { claimRef: claimRef("db") },
  status: { phase: "Bound", position: at(5) },
});
const byHand = makeVolume("photos", {
  spec: { claimRef: claimRef("photos"), nodeAffinity: nodeAffinityForBoard("b3") },
  status: { phase: "Bound" },
});
const offline = makeNode("b1", { status: { conditions: [{ type: "Ready", status: "Unknown" }] } });

function reporting(name: string, report: object, copy?: object): Node {
  const copies = JSON.stringify(copy === undefined ? [] : [["pv-db", { copy: { epoch: 1, ...copy } }]]);
  const annotations = { "bramble.io/volumes": JSON.stringify(report), "bramble.io/volume-copies": copies };
  return makeNode(name, { metadata: { labels: { "kubernetes.io/hostname": name }, annotations } });
}

function listOnlyOnB3(b3: Node, b1 = makeNode("b1"), volumes = [bound]): readonly string[] {
  const directories = listBoardDirectories({ nodes: [b1, b3], volumes });
  return listLosses("b3", { claims: [], directories }).map(({ subject }) => subject);
}

it("lists retained volumes, and those made by hand", () => {
  expect(listOnlyOnB3(makeNode("b3"), makeNode("b1"), [retained, bound, byHand])).toEqual([
    "Retained volume of shop/old (pv-old)",
    "Volume of shop/photos (photos)",
  ]);
});

it.each([
  ["an older copy", { position: at(4) }, makeNode("b1"), []],
  ["a newer copy", { position: at(6) }, makeNode("b1"), ["Copy of shop/db"]],
  ["a copy without a position", {}, makeNode("b1"), ["Copy of shop/db"]],
  ["the copy of an offline board's volume", { position: at(4) }, offline, ["Copy of shop/db"]],
  [
    "the copy of a missing volume",
    { position: at(4) },
    reporting("b1", { missing: [{ volume: "pv-db" }] }),
    ["Copy of shop/db"],
  ],
])("judges %s by the volume's position", (_, copy, b1, expected) => {
  expect(listOnlyOnB3(reporting("b3", {}, copy), b1)).toEqual(expected);
});

it("lists strays and the trash, except what a move has left", () => {
  const directory = { id: "0000000a", name: "pv-db", position: at(4), keepMs: 1 };
  const trash = ["moved", "replaced"].map((reason) => ({ ...directory, reason }));
  const b3 = reporting("b3", { trash, strays: [{ ...directory, position: at(6) }] });
  expect(listOnlyOnB3(b3)).toEqual(["Stray directory pv-db", "Trashed data pv-db"]);
});

it.each<[string, Node[], RegExp]>([
  ["its board has it", [makeNode("b3")], /^Its data is kept/],
  ["its board was removed", [], /^b3, which had it, was removed\. If that board has kept its data, join it again/],
  ["its board is empty", [reporting("b3", { missing: [{ volume: "pv-old" }] })], /^b3 no longer has its directory/],
  [
    "its board has a new name",
    [reporting("b5", { strays: [{ id: "0000000a", name: "pv-old" }] })],
    /`bramble volume adopt 0000000a`/,
  ],
])("the problem of a retained volume is true when %s", (_, nodes, advice) => {
  expect(findUnclaimedVolumeTrouble(retained, nodes)?.advice).toMatch(advice);
});
