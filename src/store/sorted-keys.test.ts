import { describe, expect, it } from "vitest";
import { SortedKeys } from "./sorted-keys.ts";

describe("sorted keys", () => {
  /** Enough for many blocks, in no order. */
  const names = Array.from({ length: 3_000 }, (_, at) => `/${"abc"[at % 3]}/${(at * 7_919) % 3_000}`);
  const ranges = ["", "/", "/a/", "/b/", "/b/1", "/b/x", "/c/", "/d/"].flatMap((prefix) =>
    [undefined, "/", "/a/999", "/b/", "/b/1500", "/z"].map((after) => ({ prefix, after })),
  );

  function expectToHold(keys: SortedKeys, held: readonly string[]): void {
    const sorted = held.toSorted();
    for (const { prefix, after } of ranges) {
      const expected = sorted.filter((key) => key.startsWith(prefix) && key > (after ?? ""));
      expect([...keys.withPrefix(prefix, after)].join()).toBe(expected.join());
      expect(keys.count(prefix, after)).toBe(expected.length);
    }
  }

  it("give and count each range while they grow and shrink", () => {
    const keys = new SortedKeys();
    expectToHold(keys, []);
    for (const name of [...names, ...names]) keys.add(name);
    expectToHold(keys, names);
    const isKept = (name: string) => !name.startsWith("/b/") && !name.endsWith("7");
    for (const name of [...names, "/b/never"]) if (!isKept(name)) keys.remove(name);
    expectToHold(keys, names.filter(isKept));
    for (const name of names) keys.remove(name);
    expectToHold(keys, []);
  });
});
