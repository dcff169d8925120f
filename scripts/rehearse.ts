/**
 * Rehearses users' commands and accidents in the simulation: `node scripts/rehearse.ts --seeds 2000 --from 1`.
 *
 * Prints the shortest story of each seed that loses data, and exits with 1 if there was any. `--stop` ends with the first,
 * and `--whole` leaves it as long as it is. `--tell` prints every story, and `--log` also the fleet's log.
 * `--every 3` plays only each third seed: from 1, these are the stories of applications.
 * `--fault NAME` puts a fault of test/simulation/rehearsal/known-faults.ts back first.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { silentLogger } from "#lib/logger.ts";
import { prepareProcess } from "#test/simulation/rehearsal/fleet/prepare-process.ts";
import { printingLog } from "#test/simulation/rehearsal/fleet/printing-log.ts";
import { inventStory } from "#test/simulation/rehearsal/invent-story.ts";
import { substitutionsOf } from "#test/simulation/rehearsal/known-faults.ts";
import { shrink } from "#test/simulation/rehearsal/shrink.ts";
import type { Step } from "#test/simulation/rehearsal/steps.ts";
import { playSeeds, seedOptions } from "./play-seeds.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, {
  ...seedOptions,
  every: { type: "string", default: "1" },
  whole: { type: "boolean", default: false },
});
enableCompileCache(join(import.meta.dirname, "../node_modules/.cache/node"));
const directory = prepareProcess(values.fault === undefined ? [] : substitutionsOf(String(values.fault)));
const { outcomeText, rehearse } = await import("#test/simulation/rehearsal/rehearse.ts");
const { SimulatedStage } = await import("#test/simulation/rehearsal/fleet/simulated-stage.ts");

const logWith = values.log ? printingLog : () => silentLogger;

async function play(seed: number, steps: readonly Step[], isTold: boolean) {
  using stage = await SimulatedStage.open(seed, join(directory, "fleet"), logWith);
  return await rehearse(stage, steps, isTold ? console.log : undefined);
}

await playSeeds(values, 50, async (seed) => {
  const steps = inventStory(seed, { hasBackups: false, hasUpheavals: true });
  const isTold = values.tell === true || values.log === true;
  if (isTold) console.log(`\nSeed ${seed}:`);
  const outcome = await play(seed, steps, isTold);
  if (outcome.violation !== undefined) {
    const shortest = values.whole ? outcome : await shrink(steps, outcome, (fewer) => play(seed, fewer, false));
    console.log(`\nSeed ${seed} fails (${outcome.violation.harm}):\n${outcomeText(shortest)}\n`);
  }
  return { sightings: outcome.sightings, hasFailed: outcome.violation !== undefined };
});
