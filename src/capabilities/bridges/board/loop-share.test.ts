import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { LoopShare } from "./loop-share.ts";

/** Runs a client for ten seconds. The process is busy for `turnMs` between two of its turns. Returns the paused time. */
function measurePauseMs(turnMs: number): number {
  const clock = new VirtualClock(0);
  let busyMs = 0;
  const share = new LoopShare(clock, () => busyMs);
  while (clock.monotonicMs() < 10_000) {
    busyMs += turnMs;
    clock.advance(turnMs);
    void share.takeTurn();
    while (clock.pending > 0) clock.advance(1);
  }
  return clock.monotonicMs() - busyMs;
}

it("leaves half of the time free during a flood", () => {
  expect(measurePauseMs(1) / 10_000).toBeCloseTo(0.5, 1);
});

it("does not pause a calm client while other work keeps the process busy", () => {
  expect(measurePauseMs(100)).toBe(0);
});
