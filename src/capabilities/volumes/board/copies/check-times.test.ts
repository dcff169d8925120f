import { expect, it } from "vitest";
import type { EntryRange } from "../transfer/ports.ts";
import { nextRangeToCheck, readEveryMs } from "./check-times.ts";

const dayMs = 24 * readEveryMs;

/** The part of all entries that a board reads which starts every day, and runs for so many hours. */
function readIn(days: number, hours: number): number {
  const shares: EntryRange[] = [];
  for (let day = 0; day < days; day += 1) {
    const startMs = Date.UTC(2030, 0, 1, 8) + day * dayMs;
    let untilMs = startMs - 2 * readEveryMs;
    for (let hour = 0; hour < hours; hour += 1) {
      const next = nextRangeToCheck(untilMs, startMs + hour * readEveryMs);
      shares.push(next.share);
      untilMs = next.untilMs;
    }
  }
  const turns = Array.from({ length: 1_000 }, (_, index) => index / 1_000);
  return turns.filter((turn) => shares.some(({ from, length }) => (turn - from + 1) % 1 < length)).length / 1_000;
}

it("a board that reboots daily reads everything in a week, and one that is off at night in three", () => {
  expect(readIn(1, 24)).toBeLessThan(0.2);
  expect(readIn(7, 24)).toBe(1);
  expect(readIn(21, 10)).toBe(1);
});

it("a clock that jumps causes no more reading than usual", () => {
  const usual = nextRangeToCheck(0, readEveryMs).share.length;
  expect(nextRangeToCheck(0, 365 * dayMs).share.length).toBe(usual);
  expect(nextRangeToCheck(365 * dayMs, 0).share.length).toBe(usual);
});
