import type { Candidate } from "../candidate.ts";

/** Scales values to scores: 0 for the lowest and 100 for the highest. If all values are equal, all scores are 0. */
export function normalizeScores(
  fleet: readonly Candidate[],
  rateOf: (candidate: Candidate) => number,
): (candidate: Candidate) => number {
  const values = fleet.map(rateOf);
  const lowest = Math.min(...values);
  const range = Math.max(...values) - lowest;
  return (candidate) => (range === 0 ? 0 : (100 * (rateOf(candidate) - lowest)) / range);
}
