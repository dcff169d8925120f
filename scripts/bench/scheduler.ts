/**
 * How many pods a second get their boards: 1,000 pods on 100 simulated boards, through the API and the state machine of one
 * voter without a log. Everything is in one process, so the memory is that of all of it.
 */
import { randomUUID } from "node:crypto";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { createApiServer } from "#apiserver/api-server.ts";
import { ensureServiceAccountKey } from "#apiserver/authentication/service-account-key.ts";
import { ensureBootstrapObjects } from "#apiserver/bootstrap-objects.ts";
import { EventStore } from "#apiserver/events/event-store.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { apiPlugins } from "#daemon/lists/api-plugins.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import { makeNode, makePod } from "#test/support/client/objects.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";
import type { BenchRun } from "./bench-run.ts";
import { residentMb } from "./process-figures.ts";
import { median } from "./statistics.ts";

const podCount = 1_000;
const zones = 10;
const createdAtOnce = 64;
const hostname = "kubernetes.io/hostname";

interface Load {
  readonly name: string;
  readonly goal: number;
  specOf(index: number): object;
}

/** Pods of one of 20 applications keep off each other's boards. */
const applications = 20;
const loads: readonly Load[] = [
  { name: "plain", goal: 1_000, specOf: () => ({}) },
  {
    name: "anti-affinity",
    goal: 200,
    specOf(index) {
      const labelSelector = { matchLabels: { app: `a${index % applications}` } };
      const terms = [{ topologyKey: hostname, labelSelector }];
      return { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } };
    },
  },
];

export async function scheduler(bench: BenchRun): Promise<void> {
  const boards = bench.boards ?? 100;
  const rounds = bench.quick ? 1 : 5;
  console.log(`${podCount} pods on ${boards} boards     pods/s   CPU ms a pod   RSS MB`);
  const results = [];
  for (const load of loads) {
    const runs: Awaited<ReturnType<typeof schedule>>[] = [];
    for (let round = 0; round < rounds; round += 1) runs.push(await schedule(load, boards));
    const [perSecond, cpuMs, memoryMb] = (["perSecond", "cpuMs", "memoryMb"] as const).map((figure) =>
      median(runs.map((run) => run[figure])),
    );
    const cells = [perSecond?.toFixed(0).padStart(8), cpuMs?.toFixed(2).padStart(14), memoryMb?.toFixed(0).padStart(8)];
    console.log(`  ${load.name.padEnd(26)}${cells.join(" ")}   (goal ≥ ${load.goal} pods/s)`);
    results.push({ load: load.name, runs });
  }
  bench.keep({ boards, results });
}

async function schedule(load: Load, boards: number) {
  const store = await SingleVoterStore.open();
  const environment = { clock: systemClock, random: systemRandom, log: silentLogger };
  const events = new EventStore(systemClock, systemRandom);
  const api = createApiServer({
    kinds: builtInKinds,
    plugins: apiPlugins,
    ...environment,
    store,
    events,
    newUid: randomUUID,
  });
  const transport = api.asTransport({ user: "system:bench", groups: ["system:masters"] });
  await ensureServiceAccountKey(store);
  await ensureBootstrapObjects(transport, apiPlugins);
  const client = new ApiClient(transport);
  await atOnce(boards, (index) => addBoard(client, index));
  await atOnce(podCount, (index) => client.create(podResource, podOf(load, index)));

  const ending = new AbortController();
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const pods = context.informers.for(podResource);
  const bound = new Set<string>();
  const allBound = new Promise<void>((resolve) => {
    pods.onChange(({ key, object }) => {
      if (object.spec.nodeName !== undefined) bound.add(key);
      if (bound.size === podCount) resolve();
    });
  });
  const startMs = performance.now();
  const before = process.cpuUsage();
  const running = runControllers(context, [schedulerController(context)], ending.signal);
  await allBound;
  const seconds = (performance.now() - startMs) / 1_000;
  const { user, system } = process.cpuUsage(before);
  const memoryMb = residentMb(process.pid);
  ending.abort();
  await running;
  await events.close();
  await store.close();
  return { perSecond: podCount / seconds, cpuMs: (user + system) / 1_000 / podCount, memoryMb };
}

async function addBoard(client: ApiClient, index: number): Promise<void> {
  const name = `board-${index}`;
  const labels = { [hostname]: name, "topology.kubernetes.io/zone": `z${index % zones}` };
  const { metadata: _, ...node }: Node = makeNode(name);
  const created = await client.create(nodeResource, { ...node, metadata: { name, labels } });
  await client.updateStatus(nodeResource, { ...created, status: node.status });
}

function podOf(load: Load, index: number): Pod {
  const resources = { requests: { cpu: "10m", memory: "10Mi" } };
  const spec = { containers: [{ name: "main", image: "hello:1", resources }], ...load.specOf(index) };
  const { metadata: _, ...pod } = makePod(`p${index}`, { spec });
  const labels = { app: `a${index % applications}` };
  return { ...pod, metadata: { name: `p${index}`, namespace: "default", labels } };
}

async function atOnce(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const work = async () => {
    for (let index = next++; index < count; index = next++) await act(index);
  };
  await Promise.all(Array.from({ length: createdAtOnce }, work));
}
