/**
 * From `kubectl apply` to Ready on one board, for 30 pods and for one; beside the time in which the board's engine alone
 * starts as many containers, and beside `docker run -d`.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Lab } from "../../test/lab/lab.ts";
import { boardPaths } from "../../test/lab/lab-names.ts";
import { sampleImageName } from "../sample-image.ts";
import type { BenchRun } from "./bench-run.ts";
import { DeployedPods, type PodsReached } from "./deployed-pods.ts";
import { startByEngine } from "./engine-containers.ts";
import { onLab } from "./on-lab.ts";
import { median } from "./statistics.ts";

const goal = 1.5;
const board = "b1";

interface Start {
  readonly row: "pod-start" | "one-pod";
  readonly replicas: number;
  readonly rounds: number;
  /** What one contestant leaves to do must not slow the other down. */
  readonly restMs: number;
  /** Resolves with the milliseconds that the engine needs. */
  readonly byEngine: (lab: Lab, count: number) => Promise<number>;
}

const starts: readonly Start[] = [
  {
    row: "pod-start",
    replicas: 30,
    rounds: 5,
    restMs: 5_000,
    byEngine: (lab, count) => startByEngine(boardPaths(lab.record.name, board).engineSocket, count),
  },
  { row: "one-pod", replicas: 1, rounds: 9, restMs: 1_000, byEngine: runByClient },
];

type Round = PodsReached & { readonly appliedMs: number; readonly engineMs: number };

export async function podStart(bench: BenchRun): Promise<void> {
  const results: Record<string, readonly Round[]> = {};
  await onLab(
    async (lab) => {
      for (const start of starts) if (bench.wants(start.row)) results[start.row] = await compare(lab, start, bench);
    },
    { boards: 1, voters: 1 },
  );
  console.log(`  (goal: ≤ ${goal} × the engine alone)`);
  bench.keep(results);
}

async function compare(lab: Lab, start: Start, bench: BenchRun): Promise<readonly Round[]> {
  const { row, replicas, restMs, byEngine } = start;
  const rounds = bench.quick ? Math.floor(start.rounds / 3) : start.rounds;
  const deployed = new DeployedPods(lab, row);
  const results: Round[] = [];
  const title = `${replicas} × a pod, ms until`.padEnd(24);
  console.log(`${title}apply returns   all bound   all running   all Ready   engine alone   ratio`);
  for (let round = 1; round <= rounds; round += 1) {
    const begunAtMs = performance.now();
    await deployed.apply(replicas, 60);
    const appliedMs = performance.now() - begunAtMs;
    const reached = await deployed.whenReady(replicas, begunAtMs);
    await deployed.remove();
    await pause(restMs);
    const result = { appliedMs, ...reached, engineMs: await byEngine(lab, replicas) };
    await pause(restMs);
    results.push(result);
    print(`round ${round}`, result);
  }
  const of = (part: keyof Round) => median(results.map((result) => result[part]));
  const middle: Round = {
    appliedMs: of("appliedMs"),
    boundMs: of("boundMs"),
    runningMs: of("runningMs"),
    readyMs: of("readyMs"),
    engineMs: of("engineMs"),
  };
  print(`median of ${rounds}`, middle);
  bench.reached({ row, value: middle.readyMs / middle.engineMs, goal: { atMost: goal } });
  return results;
}

async function runByClient(lab: Lab): Promise<number> {
  const begunAtMs = performance.now();
  const id = await lab.docker(board, "run", "--detach", sampleImageName);
  const tookMs = performance.now() - begunAtMs;
  await lab.docker(board, "rm", "--force", id.trim());
  return tookMs;
}

function print(title: string, { appliedMs, boundMs, runningMs, readyMs, engineMs }: Round): void {
  const widths = [17, 12, 14, 12, 15];
  const cells = [appliedMs, boundMs, runningMs, readyMs, engineMs].map((ms, at) =>
    ms.toFixed(0).padStart(widths[at] ?? 0),
  );
  console.log(`  ${title.padEnd(18)}${cells.join("")}${(readyMs / engineMs).toFixed(2).padStart(8)}`);
}
