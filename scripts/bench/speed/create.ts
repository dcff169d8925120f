/** Pods created a second by ten clients: a whole voter beside Kubernetes' API server with one etcd. */
import type { Lab } from "#test/lab/lab.ts";
import { unscheduledRow } from "../api-rows.ts";
import { kubernetesApi, labApi } from "../api-server.ts";
import { measureRow } from "../api-turns.ts";
import type { BenchRun } from "../bench-run.ts";
import { clearApi } from "../compared-api.ts";
import { onNewLab } from "../on-lab.ts";
import { figureOf, inTurns } from "./in-turns.ts";
import { startKubernetes } from "./kubernetes-programs.ts";

const clients = 10;
/** After a whole round of warming up: the first 600 objects cost a voter half as much again as later ones. */
const timing = { warmUpMs: 500, ms: 2_000 };

export async function create(bench: BenchRun): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const theirs = await kubernetesApi(bench.kubernetes ?? stack.use(await startKubernetes(bench.directory)).directory);
  stack.defer(() => clearApi(theirs).finally(() => theirs.client.close()));
  const measure = async (lab: Lab) => {
    const ours = stack.adopt(await labApi(lab), ({ client }) => client.close());
    const results = await inTurns({ rounds: bench.quick ? 3 : 5, warmUps: 1 }, [ours, theirs], async (api) => {
      const { opsPerSecond, cpuMicros } = await measureRow(unscheduledRow, clients, api, timing);
      return { opsPerSecond, cpuMs: cpuMicros / 1_000 };
    });
    bench.report("create", figureOf(results, "opsPerSecond"));
    if (theirs.pids.length > 0) bench.report("create-processor", figureOf(results, "cpuMs"));
  };
  await onNewLab(measure, { boards: 1, voters: 1 });
}
