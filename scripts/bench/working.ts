/**
 * What a working board writes to its card in a day, by the device's own count, and the memory that it needs.
 *
 * One run of the CronJob is measured by itself and counted 24 times, and a run of a BoardJob is compared with it. The rest is
 * measured over whole intervals of the claim's copies. The fleet's only voter keeps the copy.
 */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { runCommand } from "#platform/host/run-command.ts";
import { idleSeconds } from "#platform/podman/podman-files.ts";
import { readRunTable } from "#test/lab/board-job-runs.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import { writeMosquittoImage } from "#test/lab/mosquitto-image.ts";
import { openSlowDestination } from "#test/lab/slow-destination.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { type BenchRun, isChosen } from "./bench-run.ts";
import { boardMemory } from "./board-memory.ts";
import { bytesWrittenTo } from "./loop-disk.ts";
import { type LabShape, onNewLab } from "./on-lab.ts";
import { median } from "./statistics.ts";
import { boardJobName, cronJobName, workingBoard, workingBoardJob, workingLoad, workingPods } from "./working-load.ts";

const goals = { gigabytesPerDay: 0.3, memoryMb: 131 };
const engines: Readonly<Record<string, LabShape>> = {
  "Podman of Debian 13": { systems: ["debian-13"], engines: ["podman"] },
  "Podman of Debian 12": { systems: ["debian-12"], engines: ["podman"] },
  "Docker of Debian 13": { systems: ["debian-13"], engines: ["docker"] },
};

const voter = "b1";
const copySeconds = 300;
/** Podman's service has ended by then. */
const restSeconds = idleSeconds + 10;
const checkEverySeconds = 5;
const runsPerDay = 24;
const daySeconds = 86_400;

interface Window {
  readonly seconds: number;
  readonly boardBytes: number;
  readonly voterBytes: number;
  /** Of the working board, at each check. */
  readonly memoryMb: readonly number[];
}

interface Windows {
  readonly run: Window;
  readonly boardJobRun: Window;
  readonly steady: Window;
}

export async function working(bench: BenchRun): Promise<void> {
  const results: Record<string, unknown> = {};
  for (const [engine, shape] of Object.entries(engines)) {
    if (!isChosen(bench, engine)) continue;
    const measureEngine = async (lab: Lab) => {
      const figures = await measure(lab, bench);
      print(engine, figures, bench);
      results[engine] = figures;
    };
    await onNewLab(measureEngine, { boards: 2, voters: 1, hasCards: true, ...shape });
  }
  bench.keep(results);
}

async function measure(lab: Lab, bench: BenchRun): Promise<Windows> {
  await using destination = await openSlowDestination(lab, 0);
  await startWork(lab, destination.url, bench.directory);
  await runJob(lab, "first");
  await pause(restSeconds * 1_000);
  // As in each hour: Podman's service starts, a pod runs, and an earlier one is removed.
  const run = await watch(lab, async () => {
    await runJob(lab, "second");
    await lab.kubectl(["delete", "job", "first", "--cascade=foreground"]);
    await pause(restSeconds * 1_000);
  });
  const boardJobRun = await watchBoardJob(lab, run.seconds);
  // The first copy of a running pod starts Podman's service, and later ones do not.
  await waitUntil(
    "the claim is copied",
    2 * copySeconds * 1_000,
    async () => /\n.+\n/.test(await describeCopy(lab)),
    5_000,
  );
  await pause(restSeconds * 1_000);
  const readings = destination.read.length;
  const copy = await describeCopy(lab);
  const seconds = bench.quick ? copySeconds : Math.ceil(bench.seconds / copySeconds) * copySeconds;
  const steady = await watch(lab, () => pause(seconds * 1_000));
  // A board that has stopped working would write little, too.
  if (destination.read.length - readings < seconds / 60 - 1) throw new Error("readings are missing");
  if ((await describeCopy(lab)) === copy) throw new Error("the claim was not copied");
  const restarts = await lab.kubectl([
    "get",
    "pods",
    "-o",
    "jsonpath={.items[*].status.containerStatuses[*].restartCount}",
  ]);
  if (/[1-9]/.test(restarts)) throw new Error("a pod has restarted");
  return { run, boardJobRun, steady };
}

async function startWork(lab: Lab, brokerUrl: string, directory: string): Promise<void> {
  // A lab's boards have /var/log in memory, where a real one has the links to its pods' logs on the card.
  const logs = join(boardPaths(lab.record.name, workingBoard).card, "log");
  mkdirSync(logs);
  await lab.on(workingBoard)(["mount", "--bind", logs, "/var/log"]);
  const archive = join(directory, "mosquitto.tar");
  await writeMosquittoImage(archive);
  await lab.docker(workingBoard, "load", "--input", archive);
  // The CronJob's own run comes after the measurement.
  const items = workingLoad(brokerUrl, (new Date().getUTCMinutes() + 59) % 60);
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const countRunning = async () => (await lab.kubectl(["get", "pods"])).match(/1\/1 +Running/g)?.length;
  await waitUntil("the pods run", 300_000, async () => (await countRunning()) === workingPods, 2_000);
}

async function runJob(lab: Lab, name: string): Promise<void> {
  await lab.kubectl(["create", "job", name, `--from=cronjob/${cronJobName}`]);
  const hasSucceeded = async () =>
    (await lab.kubectl(["get", "job", name, "-o", "jsonpath={.status.succeeded}"])) === "1";
  await waitUntil("the job has run", 120_000, hasSucceeded, 1_000);
}

/** Watches the second run of a BoardJob for as long as the CronJob's, so that both include as much of the other work. */
async function watchBoardJob(lab: Lab, seconds: number): Promise<Window> {
  const minuteMs = 60_000;
  const firstMs = Math.ceil((Date.now() + 10_000) / minuteMs) * minuteMs;
  const secondMs = firstMs + Math.ceil((seconds + 2) / 60) * minuteMs;
  const minutes = [firstMs, secondMs].map((atMs) => new Date(atMs).getUTCMinutes());
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(workingBoardJob(minutes)));
  await pause(secondMs - 1_000 - Date.now());
  const window = await watch(lab, () => pause(seconds * 1_000));
  const { boards } = await readRunTable(lab, { namespace: "default", name: boardJobName });
  if (boards[0]?.report?.totals.succeeded !== 2) throw new Error("the BoardJob has not run twice");
  return window;
}

/** The text of the file that the claim's copy has. */
function describeCopy(lab: Lab): Promise<string> {
  const { bramble } = boardPaths(lab.record.name, voter);
  return runCommand(["find", bramble, "-path", "*/files/notes", "-exec", "cat", "{}", "+"]);
}

async function watch(lab: Lab, work: () => Promise<void>): Promise<Window> {
  const { name } = lab.record;
  const written = (board: string) => bytesWrittenTo(boardPaths(name, board).card);
  const boardBefore = await written(workingBoard);
  const voterBefore = await written(voter);
  const begunAtMs = performance.now();
  const memoryMb: number[] = [];
  const checks = setInterval(() => memoryMb.push(boardMemory(name, workingBoard).allMb), checkEverySeconds * 1_000);
  await work().finally(() => clearInterval(checks));
  return {
    seconds: (performance.now() - begunAtMs) / 1_000,
    boardBytes: (await written(workingBoard)) - boardBefore,
    voterBytes: (await written(voter)) - voterBefore,
    memoryMb,
  };
}

function print(engine: string, { run, boardJobRun, steady }: Windows, bench: BenchRun): void {
  const steadyTimes = (daySeconds - runsPerDay * run.seconds) / steady.seconds;
  const row = (name: string, of: "boardBytes" | "voterBytes") => {
    const daily = (runsPerDay * run[of] + steadyTimes * steady[of]) / 1e9;
    bench.report(`${engine}: ${name}, a day`, { ours: [daily * 1_000] });
    bench.report(`${engine}: ${name}, a run`, { ours: [run[of] / 1e6] });
    bench.report(`${engine}: ${name}, a run of a BoardJob`, { ours: [boardJobRun[of] / 1e6] });
    const runs = [run, boardJobRun].map((window) => (window[of] / 1e6).toFixed(2));
    const cells = [...runs, ((steady[of] / steady.seconds) * 0.06).toFixed(0), daily.toFixed(3)];
    console.log(`  ${name.padEnd(24)}${cells.map((cell) => cell.padStart(16)).join("")}`);
  };
  console.log(`\n${engine.padEnd(26)}     CronJob, MB    BoardJob, MB    a minute, kB       a day, GB`);
  row("working board", "boardBytes");
  row("its voter", "voterBytes");
  bench.report(`${engine}: between runs`, { ours: [median(steady.memoryMb)] });
  bench.report(`${engine}: during a run`, { ours: [Math.max(...run.memoryMb)] });
  const most = ({ memoryMb }: Window) => Math.max(...memoryMb).toFixed(0);
  console.log(
    `  memory between runs: ${median(steady.memoryMb).toFixed(0)} MB, at most ${most(steady)}; during a run at most ${most(run)}
  goals with Podman: ${goals.gigabytesPerDay} GB a day, ${goals.memoryMb} MB`,
  );
}
