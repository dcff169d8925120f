import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { delay, msUntilNextInterval, pulseMs } from "./clock.ts";

it("looks at different intervals fall together, whenever they began", async () => {
  const clock = new VirtualClock(1_234);
  const looks: { readonly pulses: number; readonly atMs: number }[] = [];
  const stopping = new AbortController();
  const look = async (pulses: number) => {
    while (!stopping.signal.aborted) {
      await delay(clock, msUntilNextInterval(clock, pulses * pulseMs), stopping.signal).catch(() => {});
      looks.push({ pulses, atMs: clock.monotonicMs() });
    }
  };
  const looking: Promise<void>[] = [];
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10);
      for (let turns = 0; turns < 5; turns += 1) await Promise.resolve();
    }
  };
  for (const pulses of [1, 3, 6]) {
    looking.push(look(pulses));
    await pass(130);
  }
  await pass(60_000);
  const count = (pulses: number) => looks.filter((each) => each.pulses === pulses).length;
  expect([count(1), count(3), count(6)]).toEqual([46, 15, 7]);
  const everyPulse = new Set(looks.filter(({ pulses }) => pulses === 1).map(({ atMs }) => atMs));
  expect(looks.filter(({ atMs }) => !everyPulse.has(atMs))).toEqual([]);
  stopping.abort();
  await Promise.all(looking);
});
