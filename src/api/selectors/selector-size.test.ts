import { expect, it } from "vitest";
import { validateAffinity } from "../kinds/validate-affinity.ts";
import { validateLabelSelector } from "../validation/label-selector.ts";
import { parseFieldSelector } from "./field-selector.ts";
import { parseLabelSelector } from "./parse-label-selector.ts";

const times = <Item>(count: number, item: Item): Item[] => Array(count).fill(item);
const condition = { key: "a", operator: "Exists" } as const;

it.each<[string, (count: number) => unknown]>([
  ["an object's selector", (count) => validateLabelSelector({ matchExpressions: times(count, condition) }, "spec")],
  ["a query's labels", (count) => parseLabelSelector(times(count, "a").join())],
  ["a query's fields", (count) => parseFieldSelector(times(count, "a=b").join(), ["a"])],
  [
    "the terms for nodes together",
    (count) => {
      const nodeSelectorTerms = times(count, { matchExpressions: [condition] });
      return validateAffinity(
        { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
        "spec",
      );
    },
  ],
  [
    "the terms for pods together",
    (count) => {
      const terms = times(count, { topologyKey: "a", labelSelector: {} });
      return validateAffinity({ podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } }, "spec");
    },
  ],
])("%s may have 1,000 conditions", (_, check) => {
  expect(JSON.stringify(check(1_000))).not.toContain("no more than");
  expect(JSON.stringify(check(1_001))).toContain("no more than 1000 conditions");
});

it("a selector may have 5,000 values", () => {
  const values = Array.from({ length: 5_001 }, (_, index) => index);
  expect(parseLabelSelector(`a in (${values})`)).toEqual({
    ok: false,
    message: "a selector must have no more than 5000 values",
  });
});
