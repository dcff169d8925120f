/** A DaemonSet's new template on 200 simulated boards: beside the earlier commit, and on a voter with little memory. */
import { boardModels } from "#test/lab/board-models.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { ownBuild } from "#test/lab/lab-builds.ts";
import { waitUntilReady } from "#test/lab/lab-fleet.ts";
import { eventually } from "#test/lab/wait-until.ts";
import type { BenchRun } from "../bench-run.ts";
import { rollOut } from "../daemon-set-rollout.ts";
import { joinSimulatedBoards } from "../join-simulated-boards.ts";
import { type LabShape, onNewLabs } from "../on-lab.ts";
import { dropProfile, keepProfile } from "../profile/profiles.ts";
import { figureOf, inTurns } from "./in-turns.ts";

export async function template(bench: BenchRun, chosen: readonly string[]): Promise<void> {
  const { boards = 200, report } = bench;
  const pods = boards + 1;
  const hasEarlier = chosen.includes("template");
  const hasSmall = chosen.includes("small-board");
  const own: LabShape = { boards: 1, voters: 1 };
  const shapes = [own, ...(hasEarlier ? [{ ...own, build: bench.beside }] : []), ...(hasSmall ? [own] : [])] as const;
  await onNewLabs(shapes, async (labs) => {
    const small = hasSmall ? labs.at(-1) : undefined;
    if (small !== undefined) await showMemoryOfPi3(small);
    await using simulated = new AsyncDisposableStack();
    for (const lab of labs) {
      simulated.use(await joinSimulatedBoards(lab, boards, bench.directory));
      // Also the warm-up.
      await rollOut(lab, 0, pods);
    }
    const voter = brambleProcess(labs[0].record.name, "b1");
    await dropProfile(voter);
    const results = await inTurns({ rounds: bench.quick ? 2 : 3 }, labs, async (lab, round) => {
      const { voterCpuSeconds, writes } = await rollOut(lab, round + 1, pods);
      return { cpuMs: (voterCpuSeconds * 1_000) / pods, writes: writes / pods };
    });
    await keepProfile(voter, "template");
    if (hasEarlier) report("template", figureOf(results, "cpuMs"));
    if (hasEarlier) report("writes", figureOf(results, "writes"));
    if (hasSmall) report("small-board", figureOf([results.at(-1), results[0]], "cpuMs"));
  });
}

/** Only its `MemTotal`, by which a voter chooses its heap: the processor keeps its speed. */
async function showMemoryOfPi3(lab: Lab): Promise<void> {
  const { record } = lab;
  const kibibytes = boardModels["pi-3"].memoryBytes / 1_024;
  const copy = `sed -E 's/^(Mem[A-Za-z]+:).*/\\1 ${kibibytes} kB/' /proc/meminfo >/run/meminfo`;
  await lab.on("b1")(["sh", "-ec", `${copy}; mount --bind /run/meminfo /proc/meminfo`]);
  const former = brambleProcess(record.name, "b1");
  await lab.install("b1", ownBuild);
  await eventually(() => {
    if (brambleProcess(record.name, "b1") === former) throw new Error("the voter has not started again");
  });
  await waitUntilReady(record, record.boards);
}
