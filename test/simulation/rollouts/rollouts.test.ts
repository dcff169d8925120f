/** Runs `scripts/simulate-rollouts.ts`, which needs a process of its own: it replaces Node's file functions for the boards. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { substitutionsOf } from "../rehearsal/known-faults.ts";
import { knownFaults } from "./known-faults.ts";

const seeds = repetitions({ usual: 10, long: 2_000, variable: "BRAMBLE_ROLLOUT_SEEDS" });
const script = join(import.meta.dirname, "../../../scripts/simulate-rollouts.ts");
const seedMsMax = 10_000;

/** With fewer seeds, some of these may not occur. */
const manySeeds = 200;
const alwaysSeen = ["a release is stopped", "power cut", "the budget is spent"];
const seenInMany = [
  "a board goes back by itself",
  "a board switches within its hours",
  "a link drops in a turn",
  "bramble rollout pin",
  "bramble rollout unpin",
  "dies",
  "group value",
  "interrupted apply",
  "is replaced",
  "leaves",
  "loses its pod",
  "new leader",
  "own value",
  "pulled cable",
  "sale",
  "stays busy",
  "uncertain clock",
];

function simulate(args: string): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, [script, ...args.split(" ")], { maxBuffer: 2 ** 26 }, (_, out, err) =>
      resolve(out + err),
    );
  });
}

it("good releases arrive whole, bad ones stay within the budget, and no rollout waits silently", {
  timeout: 300_000 + seeds * seedMsMax,
}, async () => {
  const text = await simulate(`--seeds ${seeds} --stop`);
  expect(text.endsWith("failed: none\n"), text).toBe(true);
  for (const what of seeds < manySeeds ? alwaysSeen : [...alwaysSeen, ...seenInMany])
    expect(text).toContain(` ${what}\n`);
});

it.for(Object.entries(knownFaults))(
  "finds the fault %s when it is put back",
  { tags: ["long"], timeout: manySeeds * seedMsMax },
  async ([name, { story }]) => {
    expect(await simulate(`--seeds ${manySeeds} --fault ${name} --stop`)).toMatch(story);
  },
);

it("the known faults still fit the source", () => {
  for (const name of Object.keys(knownFaults)) expect(substitutionsOf(name, knownFaults)).not.toEqual([]);
});
