import { describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { TickTimer } from "./tick-timer.ts";

/** Ticks of 100 ms, of which the next `toEffect` matters. */
function counted(toEffect: number) {
  const clock = new VirtualClock();
  const seen = { ticks: 0, wakes: 0, toEffect };
  const counting = {
    now: () => clock.now(),
    monotonicMs: () => clock.monotonicMs(),
    after: (delayMs: number, action: () => void) =>
      clock.after(delayMs, () => {
        seen.wakes += 1;
        action();
      }),
  };
  const tick = () => {
    seen.ticks += 1;
  };
  const timer = new TickTimer({ clock: counting, tickMs: 100, tick, ticksToEffect: () => seen.toEffect });
  return { clock, timer, seen };
}

describe("a voter's ticks", () => {
  it("are all counted, however rarely the timer fires", () => {
    for (const [toEffect, wakes] of [
      [1, 600],
      [3, 200],
      [10, 60],
    ] as const) {
      const { clock, seen } = counted(toEffect);
      clock.advance(60_000);
      expect(seen).toEqual({ ticks: 600, wakes, toEffect });
    }
  });

  it("are up to date when a message comes, and the last one is left to the timer", () => {
    const { clock, timer, seen } = counted(5);
    clock.advance(250);
    timer.catchUp();
    expect(seen.ticks).toBe(2);
    clock.advance(249);
    timer.catchUp();
    expect(seen.ticks).toBe(4);
    clock.advance(1);
    expect([seen.ticks, seen.wakes]).toEqual([5, 1]);
  });

  it("come one by one as soon as something waits for them", () => {
    const { clock, timer, seen } = counted(10);
    clock.advance(250);
    seen.toEffect = 1;
    timer.update();
    expect(seen.ticks).toBe(0);
    clock.advance(50);
    expect(seen.ticks).toBe(3);
    clock.advance(100);
    expect([seen.ticks, seen.wakes]).toEqual([4, 2]);
  });

  it("do not make up for a pause of the process", () => {
    const { clock, timer, seen } = counted(5);
    const { monotonicMs } = clock;
    // The timer fires late.
    clock.monotonicMs = () => monotonicMs.call(clock) + 10_000;
    timer.catchUp();
    expect(seen.ticks).toBe(4);
    clock.advance(500);
    expect(seen.ticks).toBe(5);
    clock.advance(500);
    expect(seen.ticks).toBe(10);
  });

  it("end with the voter, even in the middle of several", () => {
    const { clock, timer, seen } = counted(5);
    timer.stop();
    clock.advance(1_000);
    timer.catchUp();
    timer.update();
    expect([seen.ticks, clock.pending]).toEqual([0, 0]);
  });
});
