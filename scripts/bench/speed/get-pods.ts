/** `bramble get pods` beside `kubectl get pods`, on a voter and with the kubeconfig that Bramble wrote. */
import { join } from "node:path";
import type { Lab } from "#test/lab/lab.ts";
import { boardPaths } from "#test/lab/lab-names.ts";
import type { BenchRun } from "../bench-run.ts";
import { onLab } from "../on-lab.ts";
import { figureOf, inTurns } from "./in-turns.ts";
import { currentKubectl } from "./kubernetes-programs.ts";

/** On the board, because entering it takes time, too. */
const timed = `TIMEFORMAT='%3R %3U %3S'; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1`;

export async function getPods(bench: BenchRun): Promise<void> {
  const kubectl = await currentKubectl(bench.directory);
  const measure = async (lab: Lab) => {
    const { program, directory } = boardPaths(lab.record.name, "b1");
    const clients = [[program], [kubectl, `--cache-dir=${directory}/kubectl-cache`]];
    const results = await inTurns({ rounds: bench.quick ? 9 : 21, warmUps: 3 }, clients, (client) => time(lab, client));
    bench.report("get-pods", figureOf(results, "ms"));
    bench.report("get-pods-processor", figureOf(results, "cpuMs"));
  };
  await onLab(measure, { boards: 1, voters: 1 });
}

async function time(lab: Lab, client: readonly string[]): Promise<{ readonly ms: number; readonly cpuMs: number }> {
  const kubeconfig = join(boardPaths(lab.record.name, "b1").bramble, "admin.kubeconfig");
  // A machine behind a proxy may set this variable, and Node then parses all those certificates at each start.
  const shell = ["env", "--unset=NODE_EXTRA_CA_CERTS", "bash", "-ec", timed, "bash"] as const;
  const printed = await lab.on("b1")([...shell, ...client, "get", "pods", "--kubeconfig", kubeconfig]);
  const [ms = Number.NaN, user = Number.NaN, system = Number.NaN] = printed
    .split(" ")
    .map((text) => Number(text) * 1_000);
  return { ms, cpuMs: user + system };
}
