/** Plays the stories that its arguments name, and prints their results as JSON. Simulated boards need a process of their own. */
import { join } from "node:path";
import { silentLogger } from "#lib/logger.ts";
import { prepareProcess } from "../fleet/prepare-process.ts";

const directory = prepareProcess([]);
const { SimulatedStage } = await import("../fleet/simulated-stage.ts");
const { stories } = await import("./stories.ts");

const results: Record<string, unknown> = {};
for (const name of process.argv.slice(2)) {
  using stage = await SimulatedStage.open(1, join(directory, "fleet"), () => silentLogger);
  results[name] = await stories[name]?.(stage).catch((thrown: unknown) => ({ thrown: String(thrown) }));
}
process.stdout.write(`${JSON.stringify(results)}\n`, () => process.exit());
