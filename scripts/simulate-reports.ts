/**
 * Checks what a fleet reports against what has happened to it: `node scripts/simulate-reports.ts --seeds 1000 --from 1`.
 *
 * Prints the story of each seed in which something false is reported, and exits with 1 if there was any. `--stop` ends with
 * the first. `--tell` prints every story, and `--log` also the fleet's log. `--fault NAME` puts a fault of
 * test/simulation/reports/known-faults.ts back first.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { silentLogger } from "#lib/logger.ts";
import { prepareProcess } from "#test/simulation/rehearsal/fleet/prepare-process.ts";
import { printingLog } from "#test/simulation/rehearsal/fleet/printing-log.ts";
import { substitutionsOf } from "#test/simulation/rehearsal/known-faults.ts";
import { knownFaults } from "#test/simulation/reports/known-faults.ts";
import { inventStory } from "#test/simulation/reports/story.ts";
import { playSeeds, seedOptions } from "./play-seeds.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, seedOptions);
enableCompileCache(join(import.meta.dirname, "../node_modules/.cache/node"));
prepareProcess(values.fault === undefined ? [] : substitutionsOf(String(values.fault), knownFaults));
const { playStory } = await import("#test/simulation/reports/play-story.ts");
// Virtual time would pass while these are loaded on demand, so a seed would not repeat its run.
await import("#capabilities/monitoring/leader/alerts/send-alerts.ts");

await playSeeds(values, 100, async (seed) => {
  const logWith = values.log ? printingLog : () => silentLogger;
  const { faults, lines, sightings } = await playStory(seed, inventStory(seed), logWith);
  if (faults.length > 0 || values.tell || values.log)
    console.log([`\nSeed ${seed}:`, ...lines, ...faults.map((fault) => `Seed ${seed} fails, ${fault}`)].join("\n"));
  return { sightings, hasFailed: faults.length > 0 };
});
