/** From the start of a voter's process to its first answer to the administrator: with a new data directory, and later. */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { z } from "zod";
import { brambleProcess } from "../../test/lab/bramble-process.ts";
import { FleetApi } from "../../test/lab/fleet-api.ts";
import type { Lab } from "../../test/lab/lab.ts";
import { brambleOf, startBramble } from "../../test/lab/lab-board.ts";
import { writeLabKubeconfig } from "../../test/lab/lab-kubeconfig.ts";
import { boardPaths } from "../../test/lab/lab-names.ts";
import type { LabBoard } from "../../test/lab/lab-record.ts";
import { removeLab } from "../../test/lab/remove-lab.ts";
import { waitUntil } from "../../test/lab/wait-until.ts";
import { type BenchRun, isChosen } from "./bench-run.ts";
import { halfOfFormerStart } from "./goals.ts";
import { leaves } from "./leftovers.ts";
import { makeLoopDisk } from "./loop-disk.ts";
import { benchLab, upBenchLab } from "./on-lab.ts";
import { median } from "./statistics.ts";

const name = `${benchLab}-start`;
const writtenMbMax = 2;
/** What a new fleet has to write at first is written within this. */
const settleMs = 10_000;
const readyMsMax = 60_000;
/** The parts of a start, by the line in the log that ends each. */
const parts = { "program loaded": "starting", "background work begun": "voter is up", elected: "leading" } as const;
type Part = keyof typeof parts;

/** Milliseconds from the start of the process. */
interface Start extends Readonly<Record<Part, number>> {
  readonly answered: number;
}

const lineSchema = z.object({ time: z.string(), msg: z.string() });

export async function start(bench: BenchRun): Promise<void> {
  const forgotten = leaves(() => removeLab(name));
  try {
    const writtenMb = isChosen(bench, "writes") ? await firstWrites(bench) : undefined;
    const times = isChosen(bench, "times") ? await startTimes(bench) : undefined;
    bench.keep({ ...times, writtenMb });
  } finally {
    await removeLab(name);
    forgotten();
  }
}

async function startTimes(bench: BenchRun): Promise<{ readonly first: Start; readonly later: readonly Start[] }> {
  const { lab, board } = await upBoard(bench);
  await found(lab, board);
  await startBramble(lab.record, board);
  const first = await measure(lab, 0);
  const later: Start[] = [];
  for (let run = 0; run < (bench.quick ? 3 : 9); run += 1) {
    const former = brambleProcess(name, board.name);
    // The board's service manager starts it again.
    process.kill(former, "SIGTERM");
    later.push(await measure(lab, former));
  }
  print(first, later);
  const seconds = median(later.map(({ answered }) => answered)) / 1_000;
  bench.reached({ row: "slow-start", value: seconds, goal: halfOfFormerStart });
  return { first, later };
}

async function upBoard({ like, build }: BenchRun): Promise<{ readonly lab: Lab; readonly board: LabBoard }> {
  await removeLab(name);
  const lab = await upBenchLab({ name, boards: 1, voters: 1, bramble: false, like, build });
  const [board] = lab.record.boards;
  if (board === undefined) throw new Error("the lab has a board");
  return { lab, board };
}

async function found(lab: Lab, board: LabBoard): Promise<void> {
  const { bramble: data, logs } = boardPaths(name, board.name);
  const run = lab.on(board.name);
  await run([...brambleOf(lab.record, board), "init", "--data-dir", data, "--address", board.address]);
  // A disk that only the board has mounted holds the original.
  const kubeconfig = join(logs, "admin.kubeconfig");
  writeFileSync(kubeconfig, await run(["cat", join(data, "admin.kubeconfig")]));
  writeLabKubeconfig(lab.record, kubeconfig);
}

/**
 * What reaches the disk of a new fleet's first board, in MB. Its data are on a disk of their own: for a process the
 * kernel counts all 128 KiB that it keeps together in memory, although 4 KiB of them are written.
 */
async function firstWrites(bench: BenchRun): Promise<number> {
  // This disk takes the place of a card.
  const { lab, board } = await upBoard({ ...bench, like: undefined });
  const data = boardPaths(name, board.name).bramble;
  const disk = await makeLoopDisk(dirname(data), basename(data), lab.on(board.name));
  try {
    const before = await disk.bytesWritten();
    await found(lab, board);
    await startBramble(lab.record, board);
    await measure(lab, 0);
    await pause(settleMs);
    const writtenMb = ((await disk.bytesWritten()) - before) / 1e6;
    const written = `${writtenMb.toFixed(1)} MB (goal ≤ ${writtenMbMax} MB)`;
    console.log(`written within ${settleMs / 1_000} s of the first start: ${written}`);
    return writtenMb;
  } finally {
    await disk.remove();
  }
}

/** The start that follows the end of the process `former`. */
async function measure({ record }: Lab, former: number): Promise<Start> {
  const [board] = record.boards;
  if (board === undefined) throw new Error("the lab has a board");
  const api = new FleetApi(name, board);
  let pid = former;
  let answeredMs = 0;
  const answers = async (): Promise<boolean> => {
    try {
      pid = brambleProcess(name, board.name);
      if (pid === former) return false;
      await api.send("GET", "/api/v1/nodes");
      answeredMs = Date.now();
      return true;
    } catch {
      return false;
    }
  };
  await waitUntil("the API answers", readyMsMax, answers, 5);
  const startedMs = startOf(pid);
  const endOf = (message: string): number => {
    const lines = readFileSync(join(boardPaths(name, board.name).logs, "bramble.log"), "utf8").split("\n");
    const line = lines.findLast((each) => each.includes(`"msg":"${message}"`));
    return line === undefined ? Number.NaN : Date.parse(lineSchema.parse(JSON.parse(line)).time) - startedMs;
  };
  // The API may answer first. Until then, the last such line is that of the former process.
  await waitUntil("the voter leads", readyMsMax, () => endOf(parts.elected) > 0);
  const ends = Object.entries(parts).map(([part, message]) => [part, endOf(message)]);
  return { ...(Object.fromEntries(ends) as Record<Part, number>), answered: answeredMs - startedMs };
}

/** When a process started, in milliseconds since 1970; the kernel counts in ticks of 10 ms. */
function startOf(pid: number): number {
  const [, after = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
  const uptimeMs = Number.parseFloat(readFileSync("/proc/uptime", "utf8")) * 1_000;
  return Date.now() - uptimeMs + Number(after.split(" ")[19]) * 10;
}

function print(first: Start, later: readonly Start[]): void {
  console.log("ms after the start of the process   first start   later starts, median");
  for (const part of [...Object.keys(parts), "answered"] as (keyof Start)[]) {
    const middle = median(later.map((each) => each[part]));
    console.log(`  ${part.padEnd(34)}${first[part].toFixed(0).padStart(11)}${middle.toFixed(0).padStart(23)}`);
  }
}
