import { describe, expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { deletionCostOf, validateDeletionCost } from "./pod-deletion-cost.ts";
import { validatePodUpdate } from "./validate-pod.ts";

const annotation = "controller.kubernetes.io/pod-deletion-cost";
const withCost = (cost: string) => makePod("web", { metadata: { annotations: { [annotation]: cost } } });

describe("the deletion cost of a pod", () => {
  it.each([
    ["0", 0],
    ["-10", -10],
    ["2147483647", 2_147_483_647],
  ])("reads %s", (text, cost) => {
    expect(deletionCostOf(withCost(text))).toBe(cost);
    expect(validateDeletionCost(withCost(text))).toEqual([]);
  });

  it.each(["", "much", "1.5", "+1", "01", "2147483648"])("refuses %j, and counts it as 0", (text) => {
    expect(deletionCostOf(withCost(text))).toBe(0);
    expect(validateDeletionCost(withCost(text))).toMatchObject([
      { reason: "FieldValueInvalid", field: `metadata.annotations[${annotation}]` },
    ]);
  });

  it("is 0 by default", () => {
    expect(deletionCostOf(makePod("web"))).toBe(0);
  });

  it("does not keep a pod from being changed that was stored with another value", () => {
    expect(validatePodUpdate(withCost("much"), withCost("much"))).toEqual([]);
    expect(validatePodUpdate(withCost("much"), withCost("1"))).toHaveLength(1);
  });
});
