import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { listVariantProblems } from "./family.ts";
import { resolvedDataFields, resolveValues } from "./resolve.ts";
import type { Values } from "./variant.ts";

const board = { name: "b1", labels: { room: "hall", floor: "0" } };
const base: Values = { kind: "ConfigMap", metadata: { name: "sensor" }, data: { a: "base", b: "base" } };

function variant(version: number, nodes: string, content: Pick<Values, "data" | "binaryData">): Values {
  const marks = { labels: { "bramble.io/variant-of": "sensor" }, annotations: { "bramble.io/nodes": nodes } };
  return { kind: "ConfigMap", metadata: { name: `v${version}`, resourceVersion: `${version}`, ...marks }, ...content };
}

const resolved = (...variants: Values[]) => resolveValues(base, variants, board);

describe("resolveValues", () => {
  it("takes each key from the narrowest variant, in whatever order they come", async () => {
    const variants = [
      variant(1, "room=hall", { data: { b: "group", c: "group", d: "group" } }),
      variant(2, "kubernetes.io/hostname in (b1,b2)", { data: { c: "list", d: "list" } }),
      variant(3, " kubernetes.io/hostname == b1\r\n", { data: { d: "board" } }),
      variant(4, "kubernetes.io/hostname=b2", { data: { a: "other" } }),
      variant(5, "kubernetes.io/hostname!=b2", { data: { e: "group" } }),
      variant(6, "room=(", { data: { a: "invalid" } }),
      variant(7, "", { data: { a: "empty" } }),
    ];
    await fc.assert(
      fc.property(fc.shuffledSubarray(variants, { minLength: variants.length }), (shuffled) => {
        const result = resolved(...shuffled);
        expect(resolvedDataFields(result).data).toEqual({ a: "base", b: "group", c: "list", d: "board", e: "group" });
        expect(result.ties).toEqual([]);
      }),
    );
  });

  it("lets the variant that was changed last give way in a tie, unless the values agree or a narrower one decides", () => {
    const hall = variant(9, "room=hall", { data: { a: "1", b: "same" } });
    const ground = variant(10, "floor=0", { data: { a: "2", b: "same" } });
    expect(resolvedDataFields(resolved(ground, hall)).data).toEqual({ a: "1", b: "same" });
    expect(resolved(ground, hall).ties).toEqual([{ key: "a", applied: hall, ignored: ground }]);
    expect(resolved(ground, hall, variant(11, "kubernetes.io/hostname=b1", { data: { a: "3" } })).ties).toEqual([]);
  });

  it("never has a key as text and as bytes, and takes any name for a key", () => {
    const result = resolved(variant(1, "room", { binaryData: { a: "/w==" }, data: JSON.parse('{"__proto__":"x"}') }));
    expect(JSON.stringify(resolvedDataFields(result))).toBe(
      '{"data":{"b":"base","__proto__":"x"},"binaryData":{"a":"/w=="}}',
    );
  });

  it("leaves out the latest variant with which the result would exceed the limit of an object", () => {
    const large = "x".repeat(600_000);
    const variants = [variant(1, "room", { data: { c: large } }), variant(2, "floor", { data: { d: large } })];
    expect(Array.from(resolved(...variants).entries.keys())).toEqual(["a", "b", "c"]);
    expect(listVariantProblems({ base, variants }, [board])).toEqual([
      expect.stringMatching(/variant v2 is left out on b1.*1 MiB/),
    ]);
  });
});
