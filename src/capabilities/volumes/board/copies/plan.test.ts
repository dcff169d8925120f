import { expect, it } from "vitest";
import type { CopyPlan } from "../../contract/copy-plan.ts";
import { beginChosenBranch, beginLineage, stepPosition } from "../../contract/position.ts";
import { explainPassRefusal, judgePass } from "./plan.ts";

const nobody = { dropped: [], former: [], passedOver: [], behind: [] };
const plan: CopyPlan = {
  source: "b",
  epoch: 2,
  round: 0,
  keepers: ["c"],
  intervalMs: 10_000,
  mayBeEmpty: false,
  wasCopied: true,
  ...nobody,
};

it("a keeper takes a pass only from the source of its plan", () => {
  const takes = (name: string, epoch: number, change: Partial<CopyPlan> = {}) =>
    explainPassRefusal({ ...plan, ...change }, "c", { name, epoch }) === undefined;
  expect(takes("b", 2)).toBe(true);
  expect(takes("a", 1), "the old source").toBe(false);
  expect(takes("a", 2), "another board").toBe(false);
  expect(takes("b", 3), "a plan that it has not heard of").toBe(false);
  expect(takes("b", 2, { stage: "choosing" }), "its age is being compared").toBe(false);
  expect(takes("b", 2, { source: "c", keepers: [] }), "it has the volume").toBe(false);
});

const cloned = beginLineage("a");
const copied = stepPosition(cloned, "b");
const chosen = beginChosenBranch({ parent: cloned, replaced: undefined, others: [copied] }, "c");

it.each<[string, Parameters<typeof judgePass>[0], string]>([
  ["later data", { epoch: 2, position: stepPosition(copied, "b") }, "update"],
  ["later data under the plan of a restored fleet", { epoch: 1, position: stepPosition(copied, "c") }, "update"],
  ["a cloned card", { epoch: 2, position: cloned }, "refuse"],
  ["a cloned card that has counted on", { epoch: 2, position: stepPosition(stepPosition(cloned, "c"), "c") }, "refuse"],
  ["data that has lost its position", { epoch: 2, position: beginLineage("c") }, "refuse"],
  ["data that cannot store one", { epoch: 2, position: null }, "refuse"],
  ["older data that a person has chosen", { epoch: 2, position: chosen }, "replace"],
  ["older data on a board that the fleet has chosen", { epoch: 3, position: cloned }, "replace"],
])("a keeper judges a pass of %s", (_, offer, verdict) => {
  expect(judgePass(offer, { epoch: 2, position: copied })).toBe(verdict);
});

it("a copy without a position takes the passes of its epoch, and none of an earlier one", () => {
  expect(judgePass({ epoch: 2, position: cloned }, { epoch: 2, position: undefined })).toBe("update");
  expect(judgePass({ epoch: 1, position: cloned }, { epoch: 2, position: undefined })).toBe("refuse");
});
