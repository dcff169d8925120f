import { expect, it } from "vitest";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { FleetClock } from "./fleet-clock.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const floorMs = Date.UTC(2026, 5, 1);
const implausible = [20_000, Date.UTC(2099, 0)];

function boot(shownMs: number, savedMs = floorMs) {
  const machine = new SettableClock(shownMs);
  return { machine, clock: new FleetClock(machine, savedMs) };
}

it.each(implausible)("goes on from the floor where the machine begins at %d, whoever vouches for it", (shownMs) => {
  const { machine, clock } = boot(shownMs);
  machine.time.advance(hourMs);
  clock.trustMachineClock("timeServer");
  clock.acceptVoterTime(shownMs);
  expect(clock.now()).toBe(floorMs + hourMs);
  // The floor is late by the time that the machine was off.
  expect([clock.trustedNowMs, clock.certainMs, clock.scheduleMs]).toEqual([undefined, undefined, undefined]);
});

it.each(implausible)("keeps a certain date when the machine jumps to %d", (shownMs) => {
  const { machine, clock } = boot(floorMs + hourMs);
  clock.trustMachineClock("timeServer");
  machine.set(shownMs);
  clock.trustMachineClock("hand");
  machine.time.advance(hourMs);
  expect([clock.scheduleMs, clock.kernelNow()]).toEqual([floorMs + 2 * hourMs, shownMs + hourMs]);
});

it("holds schedules up until it is certain, or nobody has corrected a likely time for a while", () => {
  const { machine, clock } = boot(floorMs + hourMs);
  expect([clock.now(), clock.scheduleMs]).toEqual([floorMs + hourMs, undefined]);
  machine.time.advance(600_000);
  expect(clock.scheduleMs).toBe(floorMs + hourMs + 600_000);

  const behind = boot(floorMs - hourMs);
  behind.machine.time.advance(600_000);
  expect(behind.clock.scheduleMs).toBeUndefined();
});

it.each([floorMs + 30 * dayMs, floorMs + 790 * dayMs, Date.UTC(2099, 0)])(
  "drops the floor %d for any source but a battery",
  (savedMs) => {
    for (const source of ["timeServer", "hand"] as const) {
      const { clock } = boot(floorMs, savedMs);
      clock.trustMachineClock(source);
      expect([clock.trustedNowMs, clock.scheduleMs]).toEqual([floorMs, floorMs]);
    }
    const { clock } = boot(floorMs, savedMs);
    clock.trustMachineClock("battery");
    expect(clock.certainMs).toBeUndefined();
    clock.acceptVoterTime(floorMs);
    expect(clock.certainMs).toBe(floorMs);
  },
);

it.each([-dayMs, dayMs])(
  "takes a voter's time where the machine is off by %d ms, but does not pass it on",
  (errorMs) => {
    const voterMs = floorMs + 10 * dayMs;
    const { machine, clock } = boot(voterMs + errorMs);
    clock.acceptVoterTime(voterMs);
    machine.time.advance(hourMs);
    // This one was on its way for a while.
    clock.acceptVoterTime(voterMs + hourMs - 20_000);
    expect([clock.certainMs, clock.trustedNowMs]).toEqual([voterMs + hourMs, undefined]);
  },
);

it.each([
  ["timeServer", floorMs],
  ["battery", floorMs],
  ["hand", floorMs + dayMs],
] as const)("ranks the source %s against a later word of a voter", (source, expectedMs) => {
  const { clock } = boot(floorMs);
  clock.trustMachineClock(source);
  clock.acceptVoterTime(floorMs);
  expect(clock.trustedNowMs).toBe(floorMs);
  clock.acceptVoterTime(floorMs + dayMs);
  expect(clock.now()).toBe(expectedMs);
});
