import { setImmediate as settled } from "node:timers/promises";
import { expect, it } from "vitest";
import { inParallel } from "./in-parallel.ts";

it("starts nothing after a failure, and rejects only when the work that has begun has ended", async () => {
  const events: string[] = [];
  const work = async (item: string) => {
    events.push(`start ${item}`);
    if (item === "b") throw new Error("b failed");
    await settled();
    events.push(`end ${item}`);
  };
  await expect(inParallel(["a", "b", "c"], 2, work)).rejects.toThrow("b failed");
  expect(events).toEqual(["start a", "start b", "end a"]);
});
