import { expect, it } from "vitest";
import { validateStructure } from "../custom/validate-structure.ts";
import { validateValue } from "../custom/validate-value.ts";
import { patternSize } from "./pattern-size.ts";

it.each([
  ["[a-z]{3}x", 4],
  [String.raw`\{3}`, 3],
  [String.raw`\x{10000}\x{20000}{2}`, 3],
  ["[{9}(]{2,5}", 5],
  ["(a{10}b){10,}", 130],
  ["((a{999}){999}){999}", Number.POSITIVE_INFINITY],
])("the size of %s is %d", (pattern, size) => {
  expect(patternSize(pattern)).toBe(size);
});

it("a definition's pattern is refused by its size, before it is compiled", () => {
  const schema = { type: "string", pattern: "a{1000}".repeat(2_000) };
  expect(JSON.stringify(validateStructure(schema, "schema"))).toContain("no more than 20000 characters");
});

it("a text is refused if matching it could take too long", () => {
  const schema = { type: "string", pattern: "(a?){1000}b" } as const;
  expect(JSON.stringify(validateValue(schema, "a".repeat(1e6), "spec"))).toMatch(/more than 12496/);
});
