/**
 * Simulates rollouts in fleets that are never all well: `node scripts/simulate-rollouts.ts --seeds 2000 --from 1`.
 *
 * Prints the story of each seed that breaks a rule, without the mishaps that do not matter, and exits with 1 if there was
 * any. `--stop` ends with the first, and `--whole` leaves the stories as long as they are. `--tell` prints every story,
 * and `--log` also the fleet's log. `--fault NAME` puts a fault of test/simulation/rollouts/known-faults.ts back first.
 * Even seeds have a project, so `--from 2 --every 2` plays only those.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { silentLogger } from "#lib/logger.ts";
import { prepareProcess } from "#test/simulation/rehearsal/fleet/prepare-process.ts";
import { printingLog } from "#test/simulation/rehearsal/fleet/printing-log.ts";
import { substitutionsOf } from "#test/simulation/rehearsal/known-faults.ts";
import { inventStory } from "#test/simulation/rollouts/invent-story.ts";
import { knownFaults } from "#test/simulation/rollouts/known-faults.ts";
import type { Outcome } from "#test/simulation/rollouts/play-story.ts";
import type { Story } from "#test/simulation/rollouts/story.ts";
import { playSeeds, seedOptions } from "./play-seeds.ts";
import { readArguments } from "./script-arguments.ts";

const { values } = readArguments(import.meta.filename, 0, {
  ...seedOptions,
  every: { type: "string", default: "1" },
  whole: { type: "boolean", default: false },
});
enableCompileCache(join(import.meta.dirname, "../node_modules/.cache/node"));
const directory = prepareProcess(values.fault === undefined ? [] : substitutionsOf(String(values.fault), knownFaults));
const { playStory } = await import("#test/simulation/rollouts/play-story.ts");
const { RolloutFleet } = await import("#test/simulation/rollouts/fleet/rollout-fleet.ts");

const logWith = values.log ? printingLog : () => silentLogger;

async function play(seed: number, story: Story, isTold: boolean): Promise<Outcome> {
  using fleet = await RolloutFleet.open(seed, story, join(directory, "fleet"), logWith);
  return await playStory(fleet, story, isTold ? console.log : undefined);
}

/** Leaves out each mishap without which the same harm is done. */
async function shorten(seed: number, story: Story, outcome: Outcome): Promise<Outcome> {
  let best = { steps: story.steps, outcome };
  for (const step of story.steps.filter(({ type }) => type !== "release").toReversed()) {
    const steps = best.steps.filter((other) => other !== step);
    const next = await play(seed, { ...story, steps }, false);
    if (next.violation?.harm === outcome.violation?.harm) best = { steps, outcome: next };
  }
  return best.outcome;
}

await playSeeds(values, 100, async (seed) => {
  const story = inventStory(seed);
  const isTold = values.tell === true || values.log === true;
  if (isTold) console.log(`\nSeed ${seed}:`);
  const outcome = await play(seed, story, isTold);
  if (outcome.violation !== undefined) {
    const shortest = values.whole ? outcome : await shorten(seed, story, outcome);
    console.log(`\nSeed ${seed} fails (${outcome.violation.harm}):\n${shortest.lines.join("\n")}\n`);
  }
  return { sightings: outcome.sightings, hasFailed: outcome.violation !== undefined };
});
