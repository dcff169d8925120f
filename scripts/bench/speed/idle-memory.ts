/** The memory of the `bramble` process on idle boards, beside the earlier commit. */
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import type { BenchRun } from "../bench-run.ts";
import { onNewLabs } from "../on-lab.ts";
import { residentMb } from "../process-figures.ts";
import { figureOf } from "./in-turns.ts";

/** A voter makes a checkpoint a minute after its last write, and then collects its garbage. */
const restMs = 100_000;

export async function idleMemory(bench: BenchRun): Promise<void> {
  const shape = { boards: 4, voters: 1 };
  await onNewLabs([shape, { ...shape, build: bench.beside }], async (labs) => {
    await pause(restMs);
    bench.report(
      "idle-board",
      figureOf(
        labs.map((lab) => memoryOf(lab, ["b2", "b3", "b4"])),
        "mb",
      ),
    );
    bench.report(
      "idle-voter",
      figureOf(
        labs.map((lab) => memoryOf(lab, ["b1"])),
        "mb",
      ),
    );
  });
}

function memoryOf({ record }: Lab, boards: readonly string[]): readonly { readonly mb: number }[] {
  return boards.map((board) => ({ mb: residentMb(brambleProcess(record.name, board)) }));
}
