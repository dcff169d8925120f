import { expect, it } from "vitest";
import { freeSpaceOf, isBelowFreeSpaceReserve } from "#agent/disk/free-space.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { chooseForRemoval, chooseReportedSpace, chooseSetForRemoval, type TrashEntry } from "./plan.ts";

/** A disk of 100,000 bytes, whose reserve is 10,000. */
const diskWith = (freeBytes: number) => ({ sizeBytes: 100_000, freeBytes });

function entryOf(bytes: number, number: number, reason = "deleted"): TrashEntry {
  const note = { name: "pvc", bytes, reason, number, keepMs: 1_000, keptMs: 0 };
  return { id: `${number}`, disk: "", path: "", note, isNoteDamaged: false, seenMs: 0 };
}

it.each<[string, { free: number; sizes: number[]; bytes?: number }, number | undefined]>([
  ["a small database stays on a disk that is 92 % full", { free: 8_000, sizes: [5] }, undefined],
  ["and on one that is quite full", { free: 0, sizes: [5] }, undefined],
  ["an entry goes if that ends the shortage", { free: 8_000, sizes: [2_000] }, 2_000],
  ["the oldest goes first if several must", { free: 8_000, sizes: [1_200, 1_100, 1_300] }, 1_200],
  ["an older one stays if a later one is enough", { free: 8_000, sizes: [5, 3_000] }, 3_000],
  ["an entry goes if it doubles the free space", { free: 1_000, sizes: [5, 2_000] }, 2_000],
  ["an entry goes if arriving data needs its space", { free: 8_000, sizes: [500], bytes: 8_400 }, 500],
  ["but not if that data fits", { free: 8_000, sizes: [500], bytes: 7_000 }, undefined],
])("%s", (_, { free, sizes, bytes = 0 }, expected) => {
  const entries = sizes.map((size, number) => entryOf(size, number));
  const shortage = {
    space: diskWith(free),
    isShort: (space = diskWith(0)) => isBelowFreeSpaceReserve(space, bytes),
    bytes,
  };
  expect(chooseForRemoval(entries, shortage, 0)?.note.bytes).toBe(expected);
});

it("what has expired, or what a move has left, goes however small it is", () => {
  const shortage = { space: diskWith(8_000), isShort: isBelowFreeSpaceReserve, bytes: 0 };
  expect(chooseForRemoval([entryOf(5, 1)], shortage, 1_000)?.id).toBe("1");
  expect(chooseForRemoval([entryOf(5, 1), entryOf(5, 2, "moved")], shortage, 0)?.id).toBe("2");
});

it.each<[string, number, number | undefined, number | undefined]>([
  ["nothing while all volumes would fit again", 50_000, undefined, undefined],
  ["its space, rounded down, if they would not", 25_000, undefined, 8_192],
  ["the same while that is about right", 40_000, 8_192, 8_192],
  ["less as soon as there is less", 22_000, 8_192, 4_096],
  ["no space above 85 %", 14_000, 8_192, 0],
  ["no space until there clearly is some", 16_000, 0, 0],
])("a board with volumes of 20,000 bytes reports %s", (_, free, before, expected) => {
  expect(chooseReportedSpace(freeSpaceOf(defaultUpkeep), diskWith(free), 20_000, before)).toBe(expected);
});

it("the trash makes space by whole applications, and tells two deletions of one apart", () => {
  const of = (application: string, claim: string, bytes: number, number: number): TrashEntry => {
    const entry = entryOf(bytes, number);
    return { ...entry, note: { ...entry.note, origin: { namespace: "default", claim, application } } };
  };
  const shop = [of("shop", "db", 2_000, 1), of("shop", "uploads", 5, 3)];
  const others = [of("wiki", "pages", 5, 2), of("shop", "db", 5, 4), of("shop", "uploads", 5, 5)];
  const shortage = { space: diskWith(8_000), isShort: isBelowFreeSpaceReserve, bytes: 0 };
  expect(chooseSetForRemoval([...shop, ...others], shortage, 0)).toEqual(shop);
});
