/**
 * From `kubectl apply` of a Deployment to all of its pods running, beside `docker service create` on the same engines:
 * once with a network, so that tasks have addresses which all boards reach, as pods do, and once without any.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Lab } from "#test/lab/lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { sampleImageName } from "../sample-image.ts";
import type { BenchRun } from "./bench-run.ts";
import { DeployedPods } from "./deployed-pods.ts";
import { onLab } from "./on-lab.ts";
import { median } from "./statistics.ts";
import { createFlatNetwork, createService, formSwarm, removeService, runningTasks } from "./swarm.ts";

const replicas = 30;
const deadlineMs = 180_000;
/** What one system leaves to do must not slow the other down. */
const restMs = 10_000;
const name = "thirty";

const contestants = ["ours", "swarm", "swarmWithoutNetwork"] as const;
type Round = Readonly<Record<(typeof contestants)[number], number>>;

export async function pods(bench: BenchRun): Promise<void> {
  const rounds = bench.quick ? 1 : 5;
  const results: Round[] = [];
  await onLab(async (lab) => {
    await formSwarm(lab);
    await createFlatNetwork(lab);
    const deployed = new DeployedPods(lab, name);
    console.log(`${replicas} pods on three boards   ours s   Swarm s   ratio   Swarm without network s   ratio`);
    for (let round = 1; round <= rounds; round += 1) {
      const ours = await startOurs(deployed);
      const swarm = await startSwarms(lab, { hasNetwork: true });
      const result = { ours, swarm, swarmWithoutNetwork: await startSwarms(lab, { hasNetwork: false }) };
      results.push(result);
      print(`round ${round}`, result);
    }
  });
  const of = (contestant: keyof Round) => median(results.map((result) => result[contestant]));
  print(`median of ${rounds}`, {
    ours: of("ours"),
    swarm: of("swarm"),
    swarmWithoutNetwork: of("swarmWithoutNetwork"),
  });
  console.log("  (goal: ≤ 1 × the Swarm whose tasks can be reached)");
  bench.keep({ replicas, results });
}

function print(title: string, { ours, swarm, swarmWithoutNetwork }: Round): void {
  const seconds = (ms: number) => (ms / 1_000).toFixed(2);
  const ratio = (ms: number) => (ours / ms).toFixed(2);
  const cells = [seconds(ours), seconds(swarm), ratio(swarm), seconds(swarmWithoutNetwork), ratio(swarmWithoutNetwork)];
  const widths = [7, 10, 8, 26, 8];
  console.log(`  ${title.padEnd(26)}${cells.map((cell, at) => cell.padStart(widths[at] ?? 0)).join("")}`);
}

async function startOurs(deployed: DeployedPods): Promise<number> {
  const begunAt = performance.now();
  await deployed.apply(replicas, 60);
  await waitUntil(`${replicas} pods are Ready`, deadlineMs, async () => (await deployed.ready()) === replicas, 100);
  const ms = performance.now() - begunAt;
  await deployed.remove();
  await pause(restMs);
  return ms;
}

async function startSwarms(lab: Lab, { hasNetwork }: { readonly hasNetwork: boolean }): Promise<number> {
  const begunAt = performance.now();
  await createService(lab, { name, replicas, image: sampleImageName, hasNetwork });
  const isRunning = async () => (await runningTasks(lab, name)) === replicas;
  await waitUntil(`${replicas} tasks of the Swarm run`, deadlineMs, isRunning, 100);
  const ms = performance.now() - begunAt;
  await removeService(lab, name);
  await pause(restMs);
  return ms;
}
