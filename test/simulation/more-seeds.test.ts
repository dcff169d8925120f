import { describe, it } from "vitest";
import { firstSeeds, seedsAFile, simulateSome } from "./seeds.ts";

describe("a fleet under faults, in further seeds", { tags: ["long"] }, () => {
  it.each(firstSeeds(seedsAFile + 1, 2 * seedsAFile))("keeps every promise: 40 seeds from %i", async (from) => {
    await simulateSome(from);
  });
});
