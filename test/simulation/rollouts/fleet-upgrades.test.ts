import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { simulateUpgrade } from "./simulate-upgrade.ts";

const seedsATest = 25;
const seeds = repetitions({ usual: 25, long: 1_000 });

it.each(Array.from({ length: Math.ceil(seeds / seedsATest) }, (_, test) => test * seedsATest + 1))(
  "no stage passes without proof, no bad release leaves the canaries, and a good one reaches all boards: 25 seeds from %i",
  (from) => {
    const reports = Array.from({ length: seedsATest }, (_, index) => ({
      seed: from + index,
      ...simulateUpgrade(from + index),
    }));
    expect(reports.flatMap(({ seed, violations }) => violations.map((text) => `seed ${seed}: ${text}`))).toEqual([]);
    // Only the usual run is required to see each rare event: among many groups of seeds, one may lack it by chance.
    if (from > 1) return;
    for (const what of ["completed", "goneBack", "killed", "removed"] as const)
      expect(
        reports.some(({ seen }) => seen[what] > 0),
        what,
      ).toBe(true);
  },
);
