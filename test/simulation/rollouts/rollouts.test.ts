import { expect, it } from "vitest";
import { repetitions } from "../../support/repetitions.ts";
import { simulateRollouts } from "./simulate-rollouts.ts";

const seedsATest = 10;
const seeds = repetitions({ usual: 10, long: 1_000 });

it.each(Array.from({ length: Math.ceil(seeds / seedsATest) }, (_, test) => test * seedsATest + 1))(
  "no bad version passes its stage, no board switches outside its hours, and all end on the last good version: 10 seeds from %i",
  (from) => {
    const reports = Array.from({ length: seedsATest }, (_, index) => ({
      seed: from + index,
      ...simulateRollouts(from + index),
    }));
    expect(
      reports.flatMap(({ seed, violations }) => violations.slice(0, 3).map((text) => `seed ${seed}: ${text}`)),
    ).toEqual([]);
    // Only the usual run is required to see each rare event: among many groups of seeds, one may lack it by chance.
    if (from > 1) return;
    for (const what of ["undone", "proved", "leaders", "overdue", "switches"] as const)
      expect(
        reports.some(({ seen }) => seen[what] > 0),
        what,
      ).toBe(true);
  },
);
