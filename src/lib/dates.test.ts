/** The type check runs the first test: it fails at a line that compiles although an error is expected. */
import { expect, it } from "vitest";
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import { formatTime } from "#api/meta/time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { type Clock, kernelNow } from "./clock.ts";
import { epochMs, kernelDate, laterOf, msBetween } from "./dates.ts";

it("refuses to compile a mix of two clocks", () => {
  const clock: Clock = new VirtualClock(5_000);
  const fleet = clock.now();
  const kernel: RuntimeContainer["createdAtMs"] = kernelNow(clock);
  const monotonicMs = clock.monotonicMs();
  const mixes = [
    // @ts-expect-error
    () => fleet - kernel,
    // @ts-expect-error
    () => fleet - monotonicMs,
    // @ts-expect-error
    () => monotonicMs - kernel,
    // @ts-expect-error
    () => fleet < kernel,
    // @ts-expect-error
    () => fleet < monotonicMs,
    // @ts-expect-error
    () => kernel >= monotonicMs,
    // @ts-expect-error
    () => fleet === kernel,
    // @ts-expect-error
    () => msBetween(kernel, fleet),
    // @ts-expect-error
    () => msBetween(fleet, monotonicMs),
    // @ts-expect-error
    () => laterOf(fleet, kernel),
    // @ts-expect-error
    () => epochMs(kernel),
    // @ts-expect-error
    () => formatTime(kernel),
  ];
  // Nothing but the compiler would notice them.
  for (const mix of mixes) expect(mix).not.toThrow();
});

it("calculates with the dates of one clock, and stores them as numbers", () => {
  const start = kernelDate(1_000);
  const end = kernelDate(1_500);
  expect(msBetween(start, end)).toBe(500);
  expect(laterOf(start, end)).toBe(end);
  expect(JSON.stringify({ end })).toBe('{"end":1500}');
});
