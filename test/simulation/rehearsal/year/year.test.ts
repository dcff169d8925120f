/** Runs `scripts/rehearse-year.ts`, which needs a process of its own like the other rehearsals. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repetitions } from "#test/support/repetitions.ts";
import { substitutionsOf } from "../known-faults.ts";
import { weeksOfYear } from "./invent-year.ts";
import { yearFaults } from "./year-faults.ts";

const seeds = repetitions({ usual: 1, long: 50, variable: "BRAMBLE_YEAR_SEEDS" });
const weeks = repetitions({ usual: 6, long: weeksOfYear });
const script = join(import.meta.dirname, "../../../../scripts/rehearse-year.ts");
const seedMsMax = 180_000;

function rehearseYear(args: string): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, [script, ...args.split(" ")], (_, out, err) => resolve(out + err));
  });
}

it("time restarts no pod, takes no data, stops no schedule and lets nothing grow", {
  timeout: seeds * seedMsMax,
}, async () => {
  expect(await rehearseYear(`--seeds ${seeds} --weeks ${weeks}`)).toContain("failed: none");
});

it.for(Object.entries(yearFaults))(
  "finds the fault %s when it is put back",
  { tags: ["long"], timeout: seedMsMax },
  async ([name, { story }]) => {
    expect(await rehearseYear(`--seeds 1 --fault ${name}`)).toMatch(story);
  },
);

it("the known faults still fit the source", () => {
  for (const name of Object.keys(yearFaults)) expect(substitutionsOf(name, yearFaults)).not.toEqual([]);
});
