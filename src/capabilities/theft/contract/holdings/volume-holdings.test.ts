import { expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { copyPlanAnnotation } from "#capabilities/volumes/contract/copy-plan.ts";
import { copyReportsAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import type { StolenBoard } from "../holding.ts";
import { volumeHoldings } from "./volume-holdings.ts";

function volume(name: string, board: string, plan: object) {
  const usual = { source: board, epoch: 1, intervalMs: 1, round: 0, mayBeEmpty: false, wasCopied: true };
  const lists = { keepers: [], dropped: [], former: [], passedOver: [], behind: [] };
  const annotations = { [copyPlanAnnotation]: JSON.stringify({ ...usual, ...lists, ...plan }) };
  return {
    apiVersion: "v1",
    kind: persistentVolumeResource.kind,
    metadata: { name, labels: { [boardLabel]: board }, annotations },
    spec: { claimRef: { namespace: "shop", name } },
  };
}

it("lists a board's claims and copies, also those that other boards have taken over", async () => {
  const volumes = [
    volume("own", "van", {}),
    volume("kept", "shed", { keepers: ["van"] }),
    volume("promoted", "shed", { former: [{ board: "van", epoch: 1, fate: "aside" }] }),
    volume("replaced", "shed", { keepers: ["gate"] }),
    volume("unreadable", "shed", { keepers: "damaged" }),
    volume("elsewhere", "shed", { keepers: ["gate"] }),
  ];
  const annotations = { [copyReportsAnnotation]: JSON.stringify([["replaced", { isKept: true }]]) };
  const node = nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata: { name: "van", annotations } });
  const list: StolenBoard["list"] = async ({ schema }) => volumes.map((each) => schema.parse(each));
  const found = await volumeHoldings.find({ name: "van", node, holdings: [], list });
  expect(found.map(({ id }) => id)).toEqual([
    "claim/shop/own",
    "copy/shop/kept",
    "copy/shop/promoted",
    "copy/shop/replaced",
    "copy/shop/unreadable",
  ]);
});
