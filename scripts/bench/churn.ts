/** Whether the memory of a voter with Docker and of a board with Podman levels off in a fleet that is never at rest. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import { FleetApi } from "#test/lab/fleet-api.ts";
import type { Lab } from "#test/lab/lab.ts";
import { administratorOf } from "#test/lab/lab-kubeconfig.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { openSlowDestination } from "#test/lab/slow-destination.ts";
import type { BenchRun } from "./bench-run.ts";
import { backupObjects, boardWorkloads, sensorWorkloads } from "./churn-manifests.ts";
import { ChurnUsers } from "./churn-users.ts";
import { judgeMemory } from "./churn-verdict.ts";
import { onNewLab } from "./on-lab.ts";
import { compiledCodeMb, statusMb } from "./process-figures.ts";
import { median } from "./statistics.ts";

const minuteMs = 60_000;
const looksAMinute = 12;
const metricsPaths = { b1: "/metrics", b2: "/api/v1/nodes/b2/proxy/metrics" } as const;

/** A board's `bramble` process in one minute, in MB. */
interface Sample {
  readonly board: string;
  /** Anonymous memory: the median of the minute. */
  readonly ownMb: number;
  /** The part of it that is compiled code. It grows without a leak, as more functions have been called often enough. */
  readonly codeMb: number;
  /** At the minute's end, with garbage; NaN if the board did not answer. */
  readonly heapMb: number;
  readonly buffersMb: number;
}

export function churn(bench: BenchRun): Promise<void> {
  const minutes = bench.quick ? 2 : Math.ceil(bench.seconds / 60);
  const shape = { boards: 2, voters: 1, systems: ["debian-13"], engines: ["b2=podman"] };
  return onNewLab((lab) => measure(lab, minutes, bench), shape);
}

async function measure(lab: Lab, minutes: number, bench: BenchRun): Promise<void> {
  const { name } = lab.record;
  await using destination = await openSlowDestination(lab, 0);
  const items = [
    ...["b1", "b2"].flatMap(boardWorkloads),
    ...sensorWorkloads("b2", destination.url),
    ...backupObjects("b2", join(boardPaths(name, "b2").directory, "backups")),
  ];
  await lab.kubectl(
    ["create", "--validate=false", "-f", "-"],
    JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  );

  const voter = boardNamed(lab.record, "b1");
  const { ca, cert, key } = administratorOf(name);
  using users = new ChurnUsers(lab, { host: voter.address, port: 6443, ca: `${ca}`, cert: `${cert}`, key: `${key}` });
  const api = new FleetApi(name, voter, { isPatient: true });
  // Found once: a process that starts anew has proved nothing, and ends the run.
  const processes = Object.entries(metricsPaths).map(([board, path]) => ({
    board,
    path,
    pid: brambleProcess(name, board),
  }));
  const samples: Sample[] = [];
  const startMs = performance.now();
  console.log("minute     voter: own  code  heap  buffers     board: own  code  heap  buffers   readings");
  for (let minute = 1; minute <= minutes; minute += 1) {
    void users.act(minute);
    const endMs = startMs + minute * minuteMs;
    const own = await Promise.all(
      processes.map(async ({ board, path, pid }) => {
        const ownMb = await medianOwnMb(pid, endMs);
        return { board, ownMb, codeMb: compiledCodeMb(pid), ...(await readHeap(api, path)) };
      }),
    );
    samples.push(...own);
    const cells = own.map(
      ({ ownMb, codeMb, heapMb, buffersMb }) =>
        cell(ownMb, 15) + cell(codeMb, 6) + cell(heapMb, 6) + cell(buffersMb, 9),
    );
    console.log(`${`${minute}`.padStart(6)}${cells.join("")}${`${destination.read.length}`.padStart(11)}`);
  }
  for (const { board } of processes) {
    const minutesMb = samples.filter((sample) => sample.board === board).map(({ ownMb }) => ownMb);
    for (const line of judgeMemory(minutesMb)) console.log(`${board} ${line}`);
  }
  bench.keep(samples);
}

const cell = (mb: number, width: number) => mb.toFixed(1).padStart(width);

async function medianOwnMb(pid: number, endMs: number): Promise<number> {
  const looks: number[] = [];
  for (let left = looksAMinute - 1; left >= 0; left -= 1) {
    await pause(Math.max(0, endMs - (left * minuteMs) / looksAMinute - performance.now()));
    looks.push(statusMb(pid, "RssAnon"));
  }
  return median(looks);
}

async function readHeap(api: FleetApi, path: string): Promise<Pick<Sample, "heapMb" | "buffersMb">> {
  const text = await api.send("GET", path).catch(() => "");
  const readMb = (metric: string) => Number(new RegExp(`^${metric} (\\S+)$`, "m").exec(text)?.[1]) / 1e6;
  return { heapMb: readMb("nodejs_heap_size_used_bytes"), buffersMb: readMb("nodejs_external_memory_bytes") };
}
