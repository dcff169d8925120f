/**
 * Whether a board's agent keeps memory after pods are gone: 10,000 pods start and end on one board with a simulated engine.
 * The live objects are counted, after a garbage collection.
 */

import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import type { BenchRun } from "./bench-run.ts";
import { liveMb } from "./live-memory.ts";

const podsAtOnce = 50;
const goal = 1.05;
const timeoutMs = 120_000;

export async function podChurn(bench: BenchRun): Promise<void> {
  const [warmUp, pods] = bench.quick ? [200, 1_000] : [1_000, 10_000];
  const engine = new SimulatedRuntime({ clock: systemClock, images: ["busybox:test"], registry: () => false });
  const board = await TestBoard.make(engine, systemClock);
  const samples: Record<number, number> = {};
  try {
    board.voter.put(nodeObject);
    await board.startAgent();
    board.voter.connect();
    for (let started = 0; started <= warmUp + pods; started += podsAtOnce) {
      if (started === warmUp || started === warmUp + pods) {
        samples[started] = liveMb();
        console.log(
          `${`after ${started} pods`.padEnd(20)}${samples[started]?.toFixed(2).padStart(8)} MB of live objects`,
        );
      }
      await startAndEnd(board, started);
    }
  } finally {
    await board.remove();
  }
  const growth = (samples[warmUp + pods] ?? 0) / (samples[warmUp] ?? 1);
  console.log(
    `\n${((growth - 1) * 100).toFixed(1)} % more after ${pods} pods (goal ≤ ${Math.round((goal - 1) * 100)} %)`,
  );
  bench.keep({ samples });
}

async function startAndEnd(board: TestBoard, first: number): Promise<void> {
  const names = Array.from({ length: podsAtOnce }, (_, index) => `p-${first + index}`);
  board.voter.put(...names.map((name) => podObject(name)));
  const isRunning = (name: string) => board.voter.status(name)?.["phase"] === "Running";
  await eventually("all pods run", () => names.every(isRunning), timeoutMs);
  board.voter.remove(...names.map((name) => `Pod default/${name}`));
  await eventually("all pods are gone", () => board.network.attached.size === 0, timeoutMs);
  // What the simulated voter has noted is not the agent's.
  for (const notes of [board.voter.items, board.voter.sent, board.voter.sequences, board.services]) notes.length = 0;
}
