import { expect, it } from "vitest";
import { keepFairly } from "./keep-fairly.ts";

it.each([
  ["a1 b1 b2 b3", 4, "a1 b1 b2 b3"],
  ["a1 b1 b2 b3 b4 b5 b6", 4, "a1 b4 b5 b6"],
  ["a1 a2 a3 c1 b1 b2 b3 b4", 5, "a2 a3 c1 b3 b4"],
])("of %s, %i lines are %s", (words, linesMax, expected) => {
  const lines = words.split(" ").map((text) => ({ origin: text.charAt(0), text }));
  expect(keepFairly(lines, linesMax).map(({ text }) => text)).toEqual(expected.split(" "));
});
