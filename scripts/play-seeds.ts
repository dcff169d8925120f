/** The loop and the options that the scripts of the seeded simulations share. */
import { Sightings } from "#test/simulation/sometimes.ts";

export const seedOptions = {
  seeds: { type: "string", default: "100" },
  from: { type: "string", default: "1" },
  fault: { type: "string" },
  stop: { type: "boolean", default: false },
  tell: { type: "boolean", default: false },
  log: { type: "boolean", default: false },
} as const;

interface Played {
  readonly sightings: Sightings;
  readonly hasFailed: boolean;
}

/** Plays the seeds that the options name, and prints a summary. Exits with 1 if any has failed. */
export async function playSeeds(
  { seeds, from, every = 1, stop, log }: Readonly<Record<string, unknown>>,
  seedsPerLine: number,
  play: (seed: number) => Promise<Played>,
): Promise<never> {
  // Expected refusals make hundreds of errors in each story.
  if (!log) Error.stackTraceLimit = 0;
  const sightings = new Sightings();
  const failed: number[] = [];
  const usedBefore = process.cpuUsage();
  const cpuSeconds = () => Object.values(process.cpuUsage(usedBefore)).reduce((sum, one) => sum + one) / 1e6;
  let count = 0;
  while (count < Number(seeds) && !(stop && failed.length > 0)) {
    const seed = Number(from) + count * Number(every);
    const played = await play(seed).catch((cause) => Promise.reject(new Error(`seed ${seed}`, { cause })));
    sightings.add(played.sightings);
    if (played.hasFailed) failed.push(seed);
    count += 1;
    if (count % seedsPerLine === 0)
      console.log(`${count} seeds, ${cpuSeconds().toFixed(0)} s of CPU, ${failed.length} failed`);
  }
  for (const [what, times] of [...sightings.counts].sort()) console.log(`${String(times).padStart(6)} ${what}`);
  console.log(
    `${count} seeds, ${(cpuSeconds() / count).toFixed(2)} s of CPU each; failed: ${failed.join(" ") || "none"}`,
  );
  process.exit(failed.length > 0 ? 1 : 0);
}
