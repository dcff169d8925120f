/** How soon a voter that was busy gives its memory back: 100,000 writes, then everything is deleted. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { inParallel } from "../../src/lib/in-parallel.ts";
import type { BenchRun } from "./bench-run.ts";
import { HttpsClient } from "./https-client.ts";
import { OurVoters } from "./our-voters.ts";
import { residentMb } from "./process-figures.ts";

const configMaps = "/api/v1/namespaces/default/configmaps";
const clients = 32;
const settleSeconds = 20;
/** The voter may have so many times the memory of a new one, after so long. */
const goal = { times: 1.1, seconds: 300 };

export async function rest(bench: BenchRun): Promise<void> {
  const resting = await startRest(bench);
  await resting.finish();
}

/** Voters that are at rest after their writes. They need no processor time, so that other things can be measured meanwhile. */
export interface Resting {
  /** Waits until they have rested long enough, reports, and ends them. */
  finish(): Promise<void>;
}

export async function startRest(bench: BenchRun): Promise<Resting> {
  const [objects, writes] = bench.quick ? [500, 5_000] : [3_000, 100_000];
  const place = join(bench.directory, "rest");
  mkdirSync(place);
  const ours = await OurVoters.start(place);
  const samples: Record<string, number> = {};
  try {
    const leader = await ours.leader();
    const sample = (when: string): number => {
      const megabytes = residentMb(ours.pids.get(leader) ?? 0);
      samples[when] = megabytes;
      console.log(`${when.padEnd(32)}${megabytes.toFixed(1).padStart(8)} MB RSS`);
      return megabytes;
    };
    await pause(settleSeconds * 1_000);
    const fresh = sample("new");
    await write(new HttpsClient(ours.httpsTarget(leader)), objects, writes);
    const restingSince = performance.now();
    sample(`after ${writes} writes`);
    const finish = async () => {
      try {
        const left = await checkUntilRested(bench.quick, restingSince, sample);
        bench.reached({ row: "rest", value: left / fresh, goal: { atMost: goal.times } });
        console.log(
          `\n× ${(left / fresh).toFixed(2)} of a new voter's memory, ${(left - fresh).toFixed(0)} MB more (goal ≤ × ${goal.times} after ${goal.seconds} s)`,
        );
        bench.keep({ samples });
      } finally {
        await ours.stop();
      }
    };
    return { finish };
  } catch (error) {
    await ours.stop();
    throw error;
  }
}

async function write(client: HttpsClient, objects: number, writes: number): Promise<void> {
  const times = (count: number, act: (at: number) => Promise<unknown>) =>
    inParallel(Array(count).keys(), clients, async (at) => {
      await act(at);
    });
  await times(objects, (at) => client.text("POST", configMaps, configMap(at, "")));
  await times(writes - 2 * objects, (at) =>
    client.text("PUT", `${configMaps}/m-${at % objects}`, configMap(at % objects, `${at}`)),
  );
  await times(objects, (at) => client.text("DELETE", `${configMaps}/m-${at}`));
  client.close();
}

/** Looks every minute, but for the minutes that are over. Returns the memory at the end, in MB. */
async function checkUntilRested(quick: boolean, sinceMs: number, sample: (when: string) => number): Promise<number> {
  const [step, last] = quick ? [10, 30] : [60, goal.seconds];
  const rested = () => (performance.now() - sinceMs) / 1_000;
  for (let seconds = step; seconds < last; seconds += step) {
    if (rested() > seconds) continue;
    await pause((seconds - rested()) * 1_000);
    sample(`at rest for ${seconds} s`);
  }
  await pause(Math.max(0, last - rested()) * 1_000);
  return sample(`at rest for ${Math.round(rested())} s`);
}

function configMap(at: number, turn: string): string {
  const data = { turn, text: "x".repeat(1_000) };
  return JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: `m-${at}` }, data });
}
