import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type SliceObject, sliceInventory, sliceKey } from "#protocol/board-link.ts";
import { SliceInventory } from "./slice-inventory.ts";

it("has the digest of the slice after any changes", async () => {
  const object = fc
    .record({
      kind: fc.constantFrom("Node", "Pod"),
      name: fc.constantFrom("a", "a1", "a-1", "b"),
      resourceVersion: fc.constantFrom("1", "2", "10"),
    })
    .map(({ kind, ...metadata }): SliceObject => ({ apiVersion: "v1", kind, metadata }));
  const change = fc.record({ object, isGone: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(change), (changes) => {
      const held = new Map<string, SliceObject>();
      const inventory = new SliceInventory([]);
      for (const { object: next, isGone } of changes) {
        const key = sliceKey(next);
        inventory.replace(held.get(key), isGone ? undefined : next);
        if (isGone) held.delete(key);
        else held.set(key, next);
      }
      const text = sliceInventory(held.values());
      expect(inventory.digest).toBe(createHash("sha256").update(text).digest("hex"));
    }),
  );
});
