/** Boards that have kept the logs of deleted pods in files, and serve them with the agent's code. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { keptPath } from "#agent/logs/kept-files.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { fleetDate, kernelDate } from "#lib/dates.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { openStream } from "./stream-bench.ts";
import { podObject } from "./test-board.ts";

export interface KeptLog {
  readonly board: string;
  /** The board's clock stands still at this date. */
  readonly nowMs: number;
  readonly lines: readonly { readonly ageMs: number; readonly text: string }[];
}

/** Each board has one log of the DaemonSet `screen`. */
export async function serveKeptLogs(logs: readonly KeptLog[]): Promise<BoardStreams["open"]> {
  const root = await mkdtemp(join(tmpdir(), "bramble-kept-"));
  onTestFinished(() => rm(root, { recursive: true }));
  for (const { board, nowMs, lines } of logs) {
    const owner = { resource: "daemonsets", name: "screen" };
    const container = { id: "", podUid: "", container: "screen", attempt: "0", logFile: undefined, owner };
    const run = { namespace: "default", pod: `kiosk-${board}`, run: "0123456789ab", podCreatedMs: Date.now() };
    const startMs = nowMs - (lines[0]?.ageMs ?? 0);
    const path = keptPath(join(root, board), { ...container, ...run, startMs }, 1, kernelDate(nowMs));
    const entries = lines.map(({ ageMs, text }) => JSON.stringify({ log: `${text}\n`, time: new Date(nowMs - ageMs) }));
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, entries.join("\n"));
  }
  return async (board, request) => {
    const { nowMs = 0 } = logs.find((each) => each.board === board) ?? {};
    const clock = { now: () => fleetDate(nowMs), monotonicMs: () => 0, after: () => () => {} };
    const runtime = new SimulatedRuntime({ clock, images: [] });
    const bench = { clock, runtime, dialler: { dial: () => expect.unreachable() }, pod: podObject("web") };
    return openStream({ ...bench, keptLogs: async () => join(root, board) }, request).stream;
  };
}
