import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  countCommonIndexes,
  countIndexes,
  firstMissingIndexes,
  formatIndexSet,
  hasIndex,
  indexSetOf,
  parseIndexSet,
  union,
} from "./index-set.ts";

describe("index sets", () => {
  it.each([
    [[], ""],
    [[3], "3"],
    [[0, 1], "0,1"],
    [[5, 0, 1, 2, 7], "0-2,5,7"],
  ])("%j are written %j, as Kubernetes does", (indexes, text) => {
    expect(formatIndexSet(indexSetOf(indexes))).toBe(text);
  });

  it("end where the Job's numbers do", () => {
    expect(parseIndexSet("1,3-9,12", 6)).toEqual([
      [1, 1],
      [3, 5],
    ]);
    expect(parseIndexSet("", 6)).toEqual([]);
  });

  it("agree with sets of numbers", async () => {
    const numbers = fc.uniqueArray(fc.nat(30));
    await fc.assert(
      fc.property(numbers, numbers, fc.nat(12), (one, other, count) => {
        const a = indexSetOf(one);
        const b = indexSetOf(other);
        const both = new Set([...one, ...other]);
        expect(parseIndexSet(formatIndexSet(a), 31)).toEqual(a);
        expect(countIndexes(union(a, b))).toBe(both.size);
        expect(countCommonIndexes(a, b)).toBe(one.filter((index) => other.includes(index)).length);
        for (let index = 0; index <= 31; index += 1) expect(hasIndex(a, index)).toBe(one.includes(index));
        const missing = Array.from({ length: 31 }, (_, index) => index).filter((index) => !one.includes(index));
        expect(firstMissingIndexes(a, count, 31)).toEqual(missing.slice(0, count));
      }),
    );
  });
});
