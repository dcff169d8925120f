import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { counterOffsetsBytes, layoutOf, mibBytes, partitionTable } from "./layout.ts";
import { hasSlots, knownBoards, readRecipe } from "./recipe.ts";

const partitions = fc.record({
  table: fc.constantFrom("dos", "gpt"),
  bootMib: fc.integer({ min: 64, max: 1_000 }),
  rootMib: fc.integer({ min: 256, max: 10_000 }),
  dataMib: fc.integer({ min: 64, max: 10_000 }),
});

describe("a layout", () => {
  it("gives every partition its size, aligned, apart from the others and within the image", async () => {
    await fc.assert(
      fc.property(partitions, fc.constantFrom(...knownBoards().map(readRecipe)), (wanted, recipe) => {
        const { partitions: placed, imageBytes } = layoutOf({ ...recipe, partitions: wanted });
        expect(placed.map(({ role }) => role).join()).toBe(
          hasSlots(recipe) ? "boot,root,spare,data" : "boot,root,data",
        );
        let endBytes = hasSlots(recipe) ? counterOffsetsBytes[1] + 4 * mibBytes : 0;
        for (const { offsetBytes, sizeBytes, role } of placed) {
          expect(offsetBytes % (4 * mibBytes)).toBe(0);
          expect(offsetBytes).toBeGreaterThanOrEqual(endBytes);
          expect(sizeBytes).toBe(wanted[`${role === "spare" ? "root" : role}Mib`] * mibBytes);
          endBytes = offsetBytes + sizeBytes;
        }
        // GPT's second table: 33 sectors.
        expect(imageBytes - endBytes).toBeGreaterThanOrEqual(wanted.table === "gpt" ? 33 * 512 : 0);
        expect(placed[0].offsetBytes).toBeGreaterThanOrEqual(34 * 512);
      }),
    );
  });

  it.each(["pi-3", "pi-4", "pi-zero-2-w"])("of %s has the slots and counters that released cards have", (board) => {
    const places = layoutOf(readRecipe(board)).partitions.map(({ offsetBytes }) => offsetBytes / mibBytes);
    expect(places).toEqual([12, 268, 2_316, 4_364]);
    expect(counterOffsetsBytes).toEqual([4 * mibBytes, 8 * mibBytes]);
  });

  it("is told to sfdisk in sectors, with types that firmware looks for", () => {
    const pi = readRecipe("pi-4");
    expect(partitionTable(pi, layoutOf(pi)).split("\n").slice(0, 4)).toEqual([
      "label: dos",
      "unit: sectors",
      "",
      "start=24576, size=524288, type=c, bootable",
    ]);
    const generic = readRecipe("generic-arm64");
    expect(partitionTable(generic, layoutOf(generic))).toContain(
      "type=C12A7328-F81F-11D2-BA4B-00A0C93EC93B, name=bramble-boot",
    );
  });
});
