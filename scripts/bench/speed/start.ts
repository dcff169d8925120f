/** From the start of an only voter until its API answers, beside the earlier commit. The lab's launcher is not counted. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { enterBoard } from "#test/lab/lab-board.ts";
import { administratorOf, writeLabKubeconfig } from "#test/lab/lab-kubeconfig.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { eventually } from "#test/lab/wait-until.ts";
import type { BenchRun } from "../bench-run.ts";
import { HttpsClient } from "../https-client.ts";
import { onNewLabs } from "../on-lab.ts";
import { cpuSeconds } from "../process-figures.ts";
import { figureOf, inTurns } from "./in-turns.ts";

const answerMsMax = 60_000;
const askEveryMs = 5;
/** The rest of the start has ended by then. */
const runMs = 2_500;

export async function start(bench: BenchRun): Promise<void> {
  const shape = { boards: 1, voters: 1, bramble: false };
  await onNewLabs([shape, { ...shape, build: bench.beside }], async (labs) => {
    for (const lab of labs) await foundFleet(lab);
    const results = await inTurns({ rounds: bench.quick ? 3 : 7, warmUps: 1 }, labs, startAndStop);
    bench.report("start", figureOf(results, "ms"));
    bench.report("start-processor", figureOf(results, "cpuMs"));
  });
}

async function foundFleet({ record, on }: Lab): Promise<void> {
  const { program, bramble: data } = boardPaths(record.name, "b1");
  await on("b1")([program, "init", "--data-dir", data, "--address", boardNamed(record, "b1").address]);
  writeLabKubeconfig(record, join(data, "admin.kubeconfig"));
}

async function startAndStop({ record }: Lab): Promise<{ readonly ms: number; readonly cpuMs: number }> {
  const board = boardNamed(record, "b1");
  const { program, bramble: data } = boardPaths(record.name, board.name);
  const { ca, cert, key } = administratorOf(record.name);
  const client = new HttpsClient({ host: board.address, port: 6443, ca: `${ca}`, cert: `${cert}`, key: `${key}` });
  const [enter = "", ...onBoard] = enterBoard(record, board);
  // A service has none of the machine's variables, such as one that makes Node read further certificates.
  const env = { PATH: process.env["PATH"] };
  const begunAtMs = performance.now();
  const ended = once(spawn(enter, [...onBoard, program, "run", "--data-dir", data], { env, stdio: "ignore" }), "exit");
  const pid = await eventually(() => brambleProcess(record.name, board.name), answerMsMax);
  try {
    await untilAnswered(client);
    const result = { ms: performance.now() - begunAtMs, cpuMs: cpuSeconds(pid) * 1_000 };
    await pause(runMs);
    return result;
  } finally {
    client.close();
    process.kill(pid, "SIGTERM");
    await ended;
  }
}

/** Without the growing pauses of `waitUntil`, which would be measured, too. */
async function untilAnswered(client: HttpsClient): Promise<void> {
  const untilMs = performance.now() + answerMsMax;
  for (;;) {
    try {
      await client.size("GET", "/api/v1/nodes");
      return;
    } catch (cause) {
      if (performance.now() > untilMs) throw new Error("the voter's API does not answer", { cause });
      await pause(askEveryMs);
    }
  }
}
