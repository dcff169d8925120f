import { expect, it } from "vitest";
import { forgetOldest } from "./forget-oldest.ts";

it.each([
  [3, ["c", "a", "b"]],
  [2, ["a", "b"]],
  [0, []],
])("keeps the %i entries that were added last", (sizeMax, left) => {
  const kept = new Set(["c", "a", "b"]);
  forgetOldest(kept, sizeMax);
  expect([...kept]).toEqual(left);
});
