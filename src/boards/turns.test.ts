import { setImmediate as settled } from "node:timers/promises";
import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { Turns, turnMsMax, turnsMax } from "./turns.ts";

it("begins requests as others end, or as these take too long", async () => {
  const clock = new VirtualClock();
  const turns = new Turns(clock);
  const begun: (() => void)[] = [];
  for (let count = 0; count < 1_000; count += 1) turns.enqueue(() => new Promise((end) => begun.push(end)));
  await settled();
  expect(begun).toHaveLength(turnsMax);
  begun[0]?.();
  await settled();
  expect(begun).toHaveLength(turnsMax + 1);
  clock.advance(turnMsMax);
  await settled();
  expect(begun).toHaveLength(2 * turnsMax + 1);
  // Its turn has ended already, and frees no second one.
  begun[1]?.();
  await settled();
  expect(begun).toHaveLength(2 * turnsMax + 1);
});
