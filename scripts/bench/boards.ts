/**
 * A whole fleet of simulated boards at one real voter: how fast a DaemonSet reaches them all, what that costs the
 * voter, and how fast its dashboard answers meanwhile.
 */
import { setTimeout as pause } from "node:timers/promises";
import { Browser, signIn } from "#test/dashboard/browser.ts";
import { type Latencies, wander } from "#test/dashboard/interactions.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { brambleProgram } from "#test/lab/lab-board.ts";
import type { BenchRun } from "./bench-run.ts";
import { type Rollout, rollOut } from "./daemon-set-rollout.ts";
import { joinSimulatedBoards } from "./join-simulated-boards.ts";
import { onNewLab } from "./on-lab.ts";
import { residentMb, residentParts, residentPeakMb } from "./process-figures.ts";

const founder = "b1";
/** A voter shrinks its heap 10 to 20 s after its work has ended. */
const restMs = 30_000;

export function boards(bench: BenchRun): Promise<void> {
  return onNewLab((lab) => measure(lab, bench), { boards: 1, voters: 1 });
}

async function measure(lab: Lab, bench: BenchRun): Promise<void> {
  const count = bench.boards ?? (bench.quick ? 50 : 200);
  const voter = brambleProcess(lab.record.name, founder);
  const resident: Record<string, number> = {};
  const note = (when: string) => {
    resident[when] = residentMb(voter);
    console.log(`${when.padEnd(44)}${residentMb(voter).toFixed(1).padStart(8)} MB RSS: ${partsText(voter)}`);
  };
  note("alone");
  const begunAtMs = performance.now();
  await using _boards = await joinSimulatedBoards(lab, count, bench.directory);
  const joined = (performance.now() - begunAtMs) / 1_000;
  note(`${count} boards have joined`);
  await pause(restMs);
  note(`and have rested for ${restMs / 1_000} s`);
  const created = await rollOut(lab, 1, count + 1);
  const updated = await rollOut(lab, 2, count + 1);
  note("a DaemonSet has been rolled out twice");
  const latencies = await watchDashboard(lab, count, bench, note);
  const peakMb = residentPeakMb(voter);
  console.log(`
${count} boards joined and Ready in ${joined.toFixed(1)} s
a DaemonSet on all of them in ${rolloutText(created)}
its new template in ${rolloutText(updated)}
the voter's RSS at its highest: ${peakMb.toFixed(0)} MB`);
  bench.keep({ count, resident, peakMb, joined, created, updated, latencies });
}

async function watchDashboard(
  lab: Lab,
  count: number,
  bench: BenchRun,
  note: (when: string) => void,
): Promise<Latencies> {
  const [, token = ""] = /(eyJ\S+)/.exec(await lab.on(founder)([brambleProgram, "dashboard"])) ?? [];
  await using browser = await Browser.open();
  const { page } = await browser.page();
  await signIn(page, `https://${lab.record.boards[0]?.address}:6443/dashboard`, token);
  await page.getByText(`All ${count + 1}`).waitFor();
  const latencies = await wander(page, bench.quick ? 1 : 6, () => {});
  note("somebody watches the dashboard");
  await pause(15_000);
  note("and 15 s later");
  console.log(
    `${latencies.count} interactions: p50 ${latencies.p50Ms} ms, p95 ${latencies.p95Ms} ms, longest ${latencies.maxMs} ms`,
  );
  return latencies;
}

function partsText(pid: number): string {
  const { filesMb, cHeapMb, otherMb } = residentParts(pid);
  return `files ${filesMb.toFixed(0)}, C heap ${cHeapMb.toFixed(0)}, V8's heap and the rest ${otherMb.toFixed(0)}`;
}

function rolloutText({ seconds, voterCpuSeconds, writes }: Rollout): string {
  return `${seconds.toFixed(1)} s, with ${voterCpuSeconds.toFixed(1)} s of the voter's processor time and ${writes} writes`;
}
