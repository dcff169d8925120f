import { expect, it } from "vitest";
import type { CopyPlan } from "../../contract/copy-plan.ts";
import { explainPassRefusal } from "./plan.ts";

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

it("a keeper takes a pass only from the source of its plan, and never from before its copy", () => {
  const takes = (name: string, epoch: number, change: Partial<CopyPlan> = {}) =>
    explainPassRefusal({ ...plan, ...change }, "c", { name, epoch }, 2) === undefined;
  expect(takes("b", 2)).toBe(true);
  expect(takes("a", 1), "the old source").toBe(false);
  expect(takes("a", 2), "another board").toBe(false);
  expect(takes("b", 3), "a plan that it has not heard of").toBe(false);
  expect(takes("a", 1, { source: "a", epoch: 1 }), "a plan from a snapshot").toBe(false);
  expect(takes("b", 2, { stage: "choosing" }), "its age is being compared").toBe(false);
  expect(takes("b", 2, { source: "c", keepers: [] }), "it has the volume").toBe(false);
});
