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
import { Sightings } from "#test/simulation/sometimes.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, {
  seeds: { type: "string", default: "100" },
  from: { type: "string", default: "1" },
  fault: { type: "string" },
  stop: { type: "boolean", default: false },
  tell: { type: "boolean", default: false },
  log: { type: "boolean", default: false },
});
enableCompileCache(join(import.meta.dirname, "../node_modules/.cache/node"));
prepareProcess(values.fault === undefined ? [] : substitutionsOf(String(values.fault), knownFaults));
const { playStory } = await import("#test/simulation/reports/play-story.ts");
// Virtual time would pass while these are loaded on demand, so a seed would not repeat its run.
await import("#capabilities/monitoring/leader/alerts/send-alerts.ts");

// Expected refusals make hundreds of errors in each story.
if (!values.log) Error.stackTraceLimit = 0;
const sightings = new Sightings();
const failed: number[] = [];
const usedBefore = process.cpuUsage();
const cpuSeconds = () => Object.values(process.cpuUsage(usedBefore)).reduce((sum, one) => sum + one) / 1e6;
let count = 0;
for (; count < Number(values.seeds) && !(values.stop && failed.length > 0); count += 1) {
  const seed = Number(values.from) + count;
  const outcome = await playStory(seed, inventStory(seed), values.log ? printingLog : () => silentLogger).catch(
    (cause) => Promise.reject(new Error(`seed ${seed}`, { cause })),
  );
  const { faults, lines } = outcome;
  sightings.add(outcome.sightings);
  if (faults.length > 0) failed.push(seed);
  if (count % 100 === 99)
    console.log(`${count + 1} seeds, ${cpuSeconds().toFixed(0)} s of CPU, ${failed.length} failed`);
  if (faults.length > 0 || values.tell || values.log)
    console.log([`\nSeed ${seed}:`, ...lines, ...faults.map((fault) => `Seed ${seed} fails, ${fault}`)].join("\n"));
}
for (const [what, times] of [...sightings.counts].sort()) console.log(`${String(times).padStart(6)} ${what}`);
console.log(
  `${count} seeds, ${(cpuSeconds() / count).toFixed(2)} s of CPU each; failed: ${failed.join(" ") || "none"}`,
);
process.exit(failed.length > 0 ? 1 : 0);
