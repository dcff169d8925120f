/** Runs `scripts/simulate-reports.ts`, which needs a process of its own to put faults back into the source. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { substitutionsOf } from "../rehearsal/known-faults.ts";
import { knownFaults } from "./known-faults.ts";

const seeds = repetitions({ usual: 8, long: 1_000, variable: "BRAMBLE_REPORT_SEEDS" });
const script = join(import.meta.dirname, "../../../scripts/simulate-reports.ts");
/** Most objects die young, so these save much of the time of the garbage collector. */
const nodeOptions = ["--max-semi-space-size=64", "--single-threaded-gc"];
const seedMsMax = 5_000;

/** With fewer seeds, some of these may not occur. */
const manySeeds = 100;
const alwaysSeen = ["absence entry", "an alert ends", "boot entry", "leader entry"];
const seenInMany = ["absence entry with a bound", "an undo with a board offline", "clock step", "site's absence entry"];

function simulate(args: string): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, [...nodeOptions, script, ...args.split(" ")], (_, out, err) => resolve(out + err));
  });
}

it("the history, the alerts and the topics tell what has happened", {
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
