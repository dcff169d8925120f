import { expect, it } from "vitest";
import { describeFailure } from "./failure-text.ts";

it.each([
  [0, "revision 3 failed on shed: it crashes"],
  [1, "revision 3 failed on shed and in 1 more place: it crashes"],
  [2, "revision 3 failed on shed and in 2 more places: it crashes"],
])("describes a failure with %i others", (others, text) => {
  expect(
    describeFailure({ version: "a", revision: 3, member: "shed", node: "shed", cause: "it crashes" }, others),
  ).toBe(text);
});
