import { describe, expect, it } from "vitest";
import { repetitions } from "./repetitions.ts";

const counts = { usual: 3, long: 50, variable: "CUTS" };

describe("the repetitions of a test", () => {
  it.each([
    [{}, 3],
    [{ CUTS: "" }, 3],
    [{ BRAMBLE_TEST_LONG: "1" }, 50],
    [{ BRAMBLE_TEST_LONG: "1", CUTS: "0" }, 0],
  ])("with %o are %i", (env, expected) => {
    expect(repetitions(counts, env)).toBe(expected);
  });

  it("are never NaN, with which a loop would run no round and its test would pass", () => {
    expect(() => repetitions(counts, { CUTS: "many" })).toThrow("CUTS='many' is not a whole number");
  });
});
