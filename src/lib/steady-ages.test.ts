import { expect, it } from "vitest";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { SteadyAges } from "./steady-ages.ts";

const hourMs = 3_600_000;
const startMs = Date.UTC(2027, 0);

function start() {
  const clock = new SettableClock(startMs);
  const ages = new SteadyAges(clock);
  return { clock, hoursSince: (dateMs: number) => ages.measureMs(dateMs, clock.nowMs()) / hourMs };
}

it("does not count the time that a clock has skipped, before and after its correction", () => {
  const { clock, hoursSince } = start();
  expect(hoursSince(startMs - hourMs)).toBe(1);
  clock.set(startMs + 720 * hourMs);
  clock.time.advance(hourMs);
  const misdatedMs = clock.nowMs();
  clock.time.advance(hourMs);
  expect([hoursSince(startMs - hourMs), hoursSince(misdatedMs)]).toEqual([3, 1]);
  clock.set(startMs + 2 * hourMs);
  expect([hoursSince(startMs - hourMs), hoursSince(misdatedMs)]).toEqual([3, 0]);
  clock.time.advance(5 * hourMs);
  expect([hoursSince(startMs - hourMs), hoursSince(misdatedMs)]).toEqual([8, 5]);
});

it("keeps the rest of a leap that is only partly taken back", () => {
  const { clock, hoursSince } = start();
  hoursSince(startMs);
  clock.set(startMs + 720 * hourMs);
  hoursSince(startMs);
  clock.set(startMs + 700 * hourMs);
  expect(hoursSince(startMs - hourMs)).toBe(1);
});
