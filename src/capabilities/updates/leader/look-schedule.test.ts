import { expect, it } from "vitest";
import { computeLookDelayMs } from "./look-schedule.ts";

const hourMs = 3_600_000;
const stepMs = 300_000;

interface Month {
  /** The hours after which the program starts again, or another voter leads. */
  readonly restartHours?: number;
  readonly electionHours?: number;
  readonly isClockWrong?: boolean;
  readonly isRegistryAway?: boolean;
}

function countLooksInMonth({
  restartHours = 1_000,
  electionHours = restartHours,
  isClockWrong,
  isRegistryAway,
}: Month) {
  const looksMs: number[] = [];
  for (let atMs = 0; atMs < 720 * hourMs; atMs += stepMs) {
    const sinceElectionMs = atMs % (electionHours * hourMs);
    const own = looksMs.filter((eachMs) => eachMs >= atMs - sinceElectionMs);
    const delayMs = computeLookDelayMs({
      uid: "5b1f0c1e-7c55-4a5e-9d0e-3f2a6b7c8d90",
      nowMs: isClockWrong ? undefined : Date.UTC(2027, 0) + atMs,
      uptimeMs: atMs % (restartHours * hourMs),
      sinceElectionMs,
      sinceLookMs: own.length === 0 ? undefined : atMs - Math.max(...own),
      failures: isRegistryAway ? own.length : 0,
    });
    if (delayMs === 0) looksMs.push(atMs);
  }
  return looksMs.length;
}

it.each<[string, Month, number, number]>([
  ["a quiet fleet", {}, 30, 31],
  ["a clock that is never set", { isClockWrong: true }, 30, 31],
  ["a new leader every hour", { electionHours: 1 }, 30, 54],
  ["a restart every week", { restartHours: 168 }, 30, 35],
  ["a restart every 20 hours, with a clock from 1970", { restartHours: 20, isClockWrong: true }, 36, 72],
  ["a crash loop", { restartHours: 1 / 6 }, 0, 0],
  ["a registry that is away", { isRegistryAway: true }, 33, 36],
])("the looks of a month with %s", (_, month, least, most) => {
  expect(countLooksInMonth(month)).toBeGreaterThanOrEqual(least);
  expect(countLooksInMonth(month)).toBeLessThanOrEqual(most);
});
