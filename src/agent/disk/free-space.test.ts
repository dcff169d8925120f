import { expect, it } from "vitest";
import { defaultUpkeep, parseEvictionThresholds } from "#api/rules/node-pressure/upkeep-settings.ts";
import { FreeSpace } from "./free-space.ts";

it.each([
  ["by default", {}, 250],
  ["with a lower threshold for images", { imageGc: { highPercent: 70, lowPercent: 60 } }, 100],
  ["with a higher one, down to the mark of DiskPressure", { imageGc: { highPercent: 97, lowPercent: 95 } }, 300],
  ["with an early eviction", { evictionHard: parseEvictionThresholds("nodefs.available<350") }, 50],
])("a disk of 1,000 bytes with 400 free has its spare bytes %s", (_, settings, bytes) => {
  const freeSpace = new FreeSpace({ ...defaultUpkeep, ...settings });
  const space = { sizeBytes: 1_000, freeBytes: 400 };
  expect([freeSpace.willStay(space, bytes - 1), freeSpace.willStay(space, bytes)]).toEqual([true, false]);
});

it("nothing stays on a disk whose inodes the check for images would find too few", () => {
  const space = { sizeBytes: 1_000, freeBytes: 900, inodes: { total: 100, free: 12 } };
  expect(new FreeSpace(defaultUpkeep).willStay(space)).toBe(false);
});
