/**
 * Plays years of a fleet in the simulation, ten minutes of each week: `node scripts/rehearse-year.ts --seeds 50 --from 1`.
 *
 * Prints the story of each seed that fails, and exits with 1 if there was any. `--weeks N` ends each year early, and `--log`
 * prints the fleet's log. `--fault NAME` puts a fault of test/simulation/rehearsal/year/year-faults.ts back first.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { silentLogger } from "#lib/logger.ts";
import { prepareProcess } from "#test/simulation/rehearsal/fleet/prepare-process.ts";
import { printingLog } from "#test/simulation/rehearsal/fleet/printing-log.ts";
import { substitutionsOf } from "#test/simulation/rehearsal/known-faults.ts";
import { smallCaches } from "#test/simulation/rehearsal/year/census.ts";
import { inventYear, weeksOfYear } from "#test/simulation/rehearsal/year/invent-year.ts";
import { yearFaults } from "#test/simulation/rehearsal/year/year-faults.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, {
  seeds: { type: "string", default: "50" },
  from: { type: "string", default: "1" },
  weeks: { type: "string", default: `${weeksOfYear}` },
  fault: { type: "string" },
  log: { type: "boolean", default: false },
});
enableCompileCache(join(import.meta.dirname, "../node_modules/.cache/node"));
const faults = values.fault === undefined ? [] : substitutionsOf(values.fault, yearFaults);
const directory = prepareProcess([smallCaches, ...faults]);
const { Year, YearFailure } = await import("#test/simulation/rehearsal/year/play-year.ts");
const { YearFleet } = await import("#test/simulation/rehearsal/year/year-fleet.ts");

/** Returns the story of a year that fails. */
async function play(seed: number): Promise<string | undefined> {
  using fleet = await YearFleet.open(seed, join(directory, "fleet"), values.log ? printingLog : () => silentLogger);
  const year = new Year(fleet, inventYear(seed));
  try {
    await year.play(Number(values.weeks));
    return undefined;
  } catch (thrown) {
    if (thrown instanceof YearFailure) return [...year.story, "", thrown.message].join("\n");
    throw new Error(`seed ${seed} itself failed after:\n${year.story.join("\n")}`, { cause: thrown });
  }
}

// Expected refusals make many errors.
if (!values.log) Error.stackTraceLimit = 0;
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.from) + index);
const failed: number[] = [];
const usedBefore = process.cpuUsage();
for (const seed of seeds) {
  const story = await play(seed);
  console.log(story === undefined ? `Seed ${seed} passes.` : `\nSeed ${seed} fails:\n${story}\n`);
  if (story !== undefined) failed.push(seed);
}
const { user, system } = process.cpuUsage(usedBefore);
const secondsEach = (user + system) / 1e6 / seeds.length;
console.log(`${seeds.length} seeds, ${secondsEach.toFixed(1)} s of CPU each; failed: ${failed.join(" ") || "none"}`);
process.exit(failed.length > 0 ? 1 : 0);
