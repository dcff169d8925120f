import { readFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { delay } from "#lib/clock.ts";
import { passTime } from "./pass-time.ts";
import { VirtualClock } from "./virtual-clock.ts";

it("holds the clock while files are read: before, between and after its steps", async () => {
  const clock = new VirtualClock(0);
  const endsMs: number[] = [];
  async function readMany(): Promise<void> {
    for (let reads = 0; reads < 100; reads += 1) await readFile(import.meta.filename);
    endsMs.push(clock.nowMs());
  }
  async function work(): Promise<void> {
    await readMany();
    await delay(clock, 1_000);
    await readMany();
    await delay(clock, 500);
    await readMany();
  }
  const working = work();
  await passTime(clock, 1_500, 1_000);
  expect(endsMs).toEqual([0, 1_000, 1_500]);
  await working;
});
