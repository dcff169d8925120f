import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { Sightings } from "../sometimes.ts";
import { simulateMonth, type Tampering } from "./simulate-month.ts";

const seedCount = repetitions({ usual: 30, long: 1_000, variable: "BRAMBLE_BOARD_JOB_SEEDS" });

function simulateSeeds(count: number, tamper?: Tampering): Sightings {
  const sightings = new Sightings();
  for (let seed = 1; seed <= count; seed += 1) simulateMonth(seed, sightings, tamper);
  return sightings;
}

it("no run is doubled, and none is missed in silence", { timeout: 600_000 }, () => {
  const seen = Array.from(simulateSeeds(seedCount).counts.keys());
  const expected = [
    "cut before a start",
    "cut during a run",
    "clock set wrong",
    "run by an estimate",
    "made up",
    "missed",
  ];
  if (seedCount >= 30) expect(seen).toEqual(expect.arrayContaining(expected));
});

it("fails if the board forgets which runs it has started", () => {
  const forget: Tampering = (record) => ({ ...record, started: [], handledMs: undefined });
  expect(() => simulateSeeds(10, forget)).toThrow(/^seed \d+: .* is doubled/);
});

it("fails if the board forgets how far it has come", () => {
  expect(() => simulateSeeds(10, (record) => ({ ...record, handledMs: undefined }))).toThrow(/missed in silence/);
});

it("still fails for a silent miss after a clock far ahead has called years of runs missed", () => {
  const forget: Tampering = (record) => (record.totals.missed >= 1_000 ? { ...record, handledMs: undefined } : record);
  expect(() => simulateSeeds(3, forget)).toThrow(/missed in silence/);
});
