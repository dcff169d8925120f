/** The API of one voter beside Kubernetes' own API server with etcd: the same requests to both, in turns. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeKubeconfig } from "#platform/host/clients/kubeconfig.ts";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import type { Lab } from "#test/lab/lab.ts";
import { apiRows } from "./api-rows.ts";
import { printApiRows } from "./api-table.ts";
import { type ApiTurn, measureRow, profiled, type Timing } from "./api-turns.ts";
import { type BenchRun, isChosen } from "./bench-run.ts";
import { type ComparedApi, clearApi, prepareApi } from "./compared-api.ts";
import { KubeScheduler } from "./kube-scheduler.ts";
import { openKubernetes } from "./kubernetes-server.ts";
import { leaves } from "./leftovers.ts";
import { onLab } from "./on-lab.ts";
import { OurVoters } from "./our-voters.ts";
import { measureScheduling, schedulingParts } from "./scheduling.ts";
import { median } from "./statistics.ts";
import { watchFanOut } from "./watch-fan-out.ts";

const rounds = 3;
const watchers = 500;
/** The first 600 objects cost a voter half as much again as later ones. */
const warmUp = { clients: 10, warmUpMs: 0, ms: 2_500 };

export async function apiServer(bench: BenchRun): Promise<void> {
  // Several short rounds in turns say more than a long one: the machine's other work changes over time.
  const timing = bench.quick ? { warmUpMs: 300, ms: 600 } : { warmUpMs: 1_000, ms: 3_000 };
  const theirs = bench.kubernetes === undefined ? [] : [await kubernetesApi(bench.kubernetes)];
  try {
    const turns = await measureRequests(bench, theirs, timing);
    bench.keep({ turns, ...(await measureWithBareNodes(bench, theirs, timing)) });
  } finally {
    for (const api of theirs) {
      await api.schedule?.(false);
      await clearApi(api);
      api.client.close();
    }
  }
}

/** Ours is the only board of a lab, as users run it: its agent and its controllers see every write. */
async function measureRequests(bench: BenchRun, theirs: readonly ComparedApi[], timing: Timing): Promise<ApiTurn[]> {
  const chosen = apiRows.filter(({ name }) => isChosen(bench, name));
  const turns: ApiTurn[] = [];
  if (chosen.length === 0) return turns;
  const measure = async (lab: Lab) => {
    const ours = await labApi(lab);
    try {
      for (const row of chosen) {
        for (const api of [ours, ...theirs]) await measureRow(row, warmUp.clients, api, warmUp);
      }
      for (let round = 0; round < rounds; round += 1) {
        for (const row of chosen) {
          for (const clients of row.clients) {
            for (const api of [ours, ...theirs]) turns.push(await measureRow(row, clients, api, timing));
          }
        }
      }
    } finally {
      ours.client.close();
    }
  };
  await onLab(measure, { boards: 1, voters: 1 });
  printApiRows(chosen, turns);
  return turns;
}

/** Ours is a voter without an agent, whose scheduler can be stopped and takes Nodes without boards. */
async function measureWithBareNodes(bench: BenchRun, theirs: readonly ComparedApi[], timing: Timing) {
  if (!["watch", ...Object.values(schedulingParts)].some((part) => isChosen(bench, part))) return {};
  const place = join(bench.directory, "api-server");
  mkdirSync(place);
  const voters = await OurVoters.start(place, { voters: 1 });
  const lastDelaysMs: Record<string, number> = {};
  let ours: ComparedApi | undefined;
  try {
    ours = await ourApi(voters, place);
    const apis = [ours, ...theirs];
    if (isChosen(bench, "watch")) {
      for (const api of apis) {
        const measure = () => watchFanOut(api.client, watchers, bench.quick ? 20 : 100);
        lastDelaysMs[api.name] = median(await profiled(api, "watch", measure));
      }
      printWatchers(lastDelaysMs);
    }
    return { lastDelaysMs, scheduling: await measureScheduling(bench, apis, place, timing) };
  } finally {
    ours?.client.close();
    await voters.stop();
  }
}

export function labApi({ record, kubeconfig }: Lab): Promise<ComparedApi> {
  const pids = record.boards.map(({ name }) => brambleProcess(record.name, name));
  return prepareApi({ name: "bramble", pids, kubeconfig, schedule: undefined }, openKubernetes(kubeconfig).target);
}

async function ourApi(ours: OurVoters, place: string): Promise<ComparedApi> {
  const target = ours.httpsTarget(0);
  const kubeconfig = join(place, "kubeconfig");
  const server = `https://127.0.0.1:${target.port}`;
  const administrator = { caPem: target.ca, certificatePem: target.cert, keyPem: target.key };
  writeFileSync(kubeconfig, writeKubeconfig({ fleet: "bench", server, ...administrator }), { mode: 0o600 });
  const schedule = async (on: boolean) => {
    await ours.voter(0).ask({ type: "control", on }, "controls");
  };
  return prepareApi({ name: "bramble", pids: [...ours.pids.values()], kubeconfig, schedule }, target);
}

export async function kubernetesApi(place: string): Promise<ComparedApi> {
  const { target, pids, kubeconfig, scheduler } = openKubernetes(place);
  const program = scheduler === undefined ? undefined : new KubeScheduler(scheduler, kubeconfig);
  const schedule = program && ((on: boolean) => (on ? program.start() : program.stop()));
  const api = await prepareApi({ name: "kubernetes", pids, kubeconfig, schedule }, target);
  // Pods of an interrupted run would wait for the scheduler of the next one.
  leaves(() => clearApi(api));
  return api;
}

function printWatchers(lastDelaysMs: Readonly<Record<string, number>>): void {
  for (const [server, ms] of Object.entries(lastDelaysMs))
    console.log(`${server}: the last of ${watchers} watchers has a change ${ms.toFixed(1)} ms after the writer`);
}
