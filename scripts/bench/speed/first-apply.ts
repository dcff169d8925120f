/** The first `kubectl apply` that each of three new voters like a Pi 3 meets, beside the earlier commit. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { runLongCommand } from "#platform/host/run-command.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { termOf } from "#test/lab/voter-metrics.ts";
import { sampleImageName } from "../../sample-image.ts";
import type { BenchRun } from "../bench-run.ts";
import { onNewLabs } from "../on-lab.ts";
import { cpuSeconds } from "../process-figures.ts";
import { figureOf, inTurns } from "./in-turns.ts";
import { currentKubectl } from "./kubernetes-programs.ts";

/** The last voter has finished its start by then. */
const settleMs = 15_000;
/** The work of the apply before has ended by then, and so has an election that it caused. */
const restMs = 4_000;

export async function firstApply(bench: BenchRun): Promise<void> {
  const kubectl = await currentKubectl(bench.directory);
  await onNewLabs([{ like: "pi-3" }, { like: "pi-3", build: bench.beside }], async (labs) => {
    await pause(settleMs);
    const termsBefore = await Promise.all(labs.map(termOf));
    const results = await inTurns({ rounds: 3 }, labs, (lab, round) => apply(lab, `b${round + 1}`, kubectl, bench));
    const terms = await Promise.all(labs.map(termOf));
    const elections = terms.map((term, at) => [{ count: term - (termsBefore[at] ?? Number.NaN) }]);
    bench.report("first-apply", figureOf(results, "seconds"));
    bench.report("first-apply-processor", figureOf(results, "cpuMs"));
    bench.report("elections", figureOf(elections, "count"));
  });
}

async function apply({ record, kubeconfig }: Lab, voter: string, kubectl: string, { directory }: BenchRun) {
  const pids = record.boards.map(({ name }) => brambleProcess(record.name, name));
  const cpuMs = () => pids.reduce((sum, pid) => sum + cpuSeconds(pid) * 1_000, 0);
  // With an empty cache, kubectl asks for the API's kinds and schemas.
  const options = [
    `--kubeconfig=${kubeconfig}`,
    `--context=${voter}`,
    `--cache-dir=${join(directory, record.name, voter)}`,
  ];
  const cpuBeforeMs = cpuMs();
  const begunAtMs = performance.now();
  await runLongCommand([kubectl, ...options, "apply", "-f", "-"], JSON.stringify(deployment(voter)));
  const result = { seconds: (performance.now() - begunAtMs) / 1_000, cpuMs: cpuMs() - cpuBeforeMs };
  await pause(restMs);
  return result;
}

function deployment(name: string) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "hello", image: sampleImageName }] } };
  const spec = { selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec };
}
