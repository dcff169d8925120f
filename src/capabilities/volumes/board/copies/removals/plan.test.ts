import { expect, it } from "vitest";
import { type CopyPlan, createInitialPlan, type FormerBoard } from "../../../contract/copy-plan.ts";
import { planRemovals, type RemovalFacts } from "./plan.ts";

/** The board is `b`, and the volume is on `a` unless the plan says otherwise. */
function facts(change: Partial<CopyPlan>, isDeleted = false): RemovalFacts {
  return {
    board: "b",
    volume: { plan: { ...createInitialPlan("a"), ...change }, isDeleted },
    isInStep: true,
    cleared: 0,
  };
}

const moved: FormerBoard = { board: "b", epoch: 2, fate: "remove" };
const replaced: FormerBoard = { board: "b", epoch: 3, fate: "aside" };

it.each<[string, RemovalFacts, string, readonly string[]]>([
  ["a keeper", facts({ keepers: ["b"] }), "keep", []],
  ["a keeper of a deleted volume", facts({ keepers: ["b"] }, true), "keep", []],
  ["a dropped keeper", facts({ dropped: ["b"] }), "drop", []],
  ["another board's drop", facts({ keepers: ["b"], dropped: ["c"] }), "keep", []],
  ["a plan without the board", facts({ keepers: ["c"] }), "unnamed", []],
  ["a volume that the slice lacks", { ...facts({}), volume: undefined }, "unnamed", []],
  ["the former board after a move", facts({ former: [moved] }), "keep", ["2 moved"]],
  ["the former board after a promotion", facts({ former: [replaced] }), "keep", ["3 aside"]],
  ["the former board of a deleted volume", facts({ former: [replaced] }, true), "keep", ["3 deleted"]],
  ["another former board", facts({ keepers: ["b"], former: [{ ...moved, board: "c" }] }), "keep", []],
  ["an epoch that is cleared", { ...facts({ former: [moved, replaced] }), cleared: 2 }, "keep", ["3 aside"]],
  ["another board's takeover", facts({ former: [moved], takeover: { from: "b" } }), "keep", []],
  ["its own takeover", facts({ source: "b", former: [replaced], takeover: {} }), "keep", ["3 aside"]],
  ["the source that was a former board", facts({ source: "b", former: [moved] }), "keep", ["2 keep"]],
  ["the source of a deleted volume", facts({ source: "b", former: [moved] }, true), "keep", ["2 keep"]],
  ["a dropped former board", facts({ dropped: ["b"], former: [moved] }), "drop", ["2 moved"]],
])("decides for %s, and gives nothing up without a confirmed slice", (_, given, copy, directory) => {
  const removals = planRemovals(given);
  expect(removals.copy).toBe(copy);
  expect(removals.directory.map(({ entry, fate }) => `${entry.epoch} ${fate}`)).toEqual(directory);
  expect(planRemovals({ ...given, isInStep: false })).toEqual({ copy: "keep", directory: [] });
});
