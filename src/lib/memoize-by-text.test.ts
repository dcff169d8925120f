import { expect, it } from "vitest";
import { memoizeByText } from "./memoize-by-text.ts";

it("a result is made once while it is in use, and not kept without limit", () => {
  const read: string[] = [];
  const length = memoizeByText((text) => {
    read.push(text);
    return text === "" ? undefined : { length: text.length };
  });
  expect(length("abc")).toEqual({ length: 3 });
  expect(length("abc")).toBe(length("abc"));
  expect(read).toEqual(["abc"]);
  expect(length("")).toBeUndefined();
  for (let at = 0; at < 300; at += 1) length(`path-${at}`);
  length("abc");
  expect(read.filter((text) => text === "abc")).toHaveLength(2);
});

it("keeps as many results as its limits allow, of texts no longer than they allow", () => {
  const read: string[] = [];
  const count = memoizeByText((text) => read.push(text), { keptMax: 2, lengthMax: 3 });
  for (const text of ["a", "b", "a", "long", "long", "c", "a"]) count(text);
  expect(read).toEqual(["a", "b", "long", "long", "c", "a"]);
});
