import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { ArrivalClock } from "./arrival-clock.ts";

const today = Date.UTC(2027, 0);
const hourMs = 3_600_000;

it("lets no message expire by a clock that jumps ahead", () => {
  const clock = new SettableClock(today);
  const arrivals = new ArrivalClock(clock, () => clock.nowMs(), seededRandom(1));
  const arrival = arrivals.stampArrival();
  clock.set(today + 720 * hourMs);
  clock.time.advance(hourMs);
  expect(arrivals.measureAgeMs(arrival)).toBe(hourMs);
});

it("holds messages without a certain date for one minute, from the moment when they could leave", () => {
  const clock = new SettableClock(today);
  const arrivals = new ArrivalClock(clock, () => undefined, seededRandom(1));
  const arrival = arrivals.stampArrival();
  clock.time.advance(hourMs);
  expect(arrivals.measureHoldMs(arrival)).toBe(1_000);
  clock.time.advance(60_000);
  expect([arrivals.measureHoldMs(arrival), arrivals.measureHoldMs(arrivals.stampArrival())]).toEqual([0, 0]);
});
