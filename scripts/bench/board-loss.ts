/**
 * From a board's power cut to as many pods running as before, beside Swarm: both have their pods on the same boards and
 * lose the same one at the same moment. Meanwhile a pod on another board asks a Service with pods on all boards.
 */
import { setTimeout as pause } from "node:timers/promises";
import { brambleProcess } from "#test/lab/bramble-process.ts";
import { podsOn } from "#test/lab/fleet-view.ts";
import type { Lab } from "#test/lab/lab.ts";
import { waitUntilReady } from "#test/lab/lab-fleet.ts";
import { outageMs, requestsFromPod } from "#test/lab/requests-from-pod.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { sampleImageName } from "../sample-image.ts";
import type { BenchRun } from "./bench-run.ts";
import { DeployedPods } from "./deployed-pods.ts";
import { onLab } from "./on-lab.ts";
import { median } from "./statistics.ts";
import { createFlatNetwork, createService, formSwarm, runningTasks } from "./swarm.ts";

const replicas = 9;
/** Leads alone, and manages the Swarm. */
const leader = "b1";
/** Losing a leader is what `failover` measures. */
const lost = "b3";
const deadlineMs = 120_000;
const restMs = 10_000;
const name = "lasting";
const askSeconds = 10;

interface Loss {
  readonly oursMs: number;
  readonly swarmMs: number;
  /** How long the Service's client saw errors. */
  readonly errorMs: number;
}

export async function boardLoss(bench: BenchRun): Promise<void> {
  const rounds = bench.quick ? 1 : 5;
  const results: Loss[] = [];
  await onLab(
    async (lab) => {
      await formSwarm(lab);
      await createFlatNetwork(lab);
      const deployed = new DeployedPods(lab, name);
      await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: site }));
      await createService(lab, { name, replicas, image: sampleImageName, hasNetwork: true });
      console.log("a board of three loses its power: all replicas run again after");
      for (let round = 1; round <= rounds; round += 1) {
        // Neither system moves pods back by itself, so each round begins with new ones.
        await deployed.apply(replicas, 0);
        // All at once: a container that hears no signal takes 10 s to end, and one after the other a minute and a half.
        const anew = ["--force", "--update-parallelism", "0", "--no-resolve-image"];
        await lab.docker(leader, "service", "update", "--detach", ...anew, name);
        await waitUntil("both run whole, on all boards", deadlineMs, () => isSpread(lab, deployed), 500);
        await pause(restMs);
        await podsOn(lab, "client", ["b1", "b2", "b3"]);
        const result = await loseBoard(lab, deployed);
        results.push(result);
        const errors = `errors for ${(result.errorMs / 1_000).toFixed(1)} s`;
        console.log(`  round ${round}: ${describe(result.oursMs, result.swarmMs)}; a Service's client saw ${errors}`);
        if (round === rounds) break;
        await deployed.remove();
        await lab.start(lost);
        await forgetLosses(lab);
        await pause(restMs);
      }
    },
    { voters: 1 },
  );
  const ours = median(results.map(({ oursMs }) => oursMs));
  const theirs = median(results.map(({ swarmMs }) => swarmMs));
  console.log(`  median of ${rounds}: ${describe(ours, theirs)} (goal ≤ 0.33)`);
  const errorsMs = results.map(({ errorMs }) => errorMs);
  const [errors, longest] = [median(errorsMs), Math.max(...errorsMs)].map((ms) => (ms / 1_000).toFixed(1));
  console.log(`  errors of a Service's client: median ${errors} s, longest ${longest} s (goal ≤ 3 s)`);
  const secondsOf = (field: keyof Loss) => results.map((result) => result[field] / 1_000);
  bench.report("board-lost", { ours: secondsOf("oursMs"), theirs: secondsOf("swarmMs") });
  bench.report("board-lost-errors", { ours: secondsOf("errorMs") });
  bench.keep({ replicas, results });
}

function describe(oursMs: number, swarmMs: number): string {
  const [ours, theirs] = [oursMs, swarmMs].map((ms) => (ms / 1_000).toFixed(1));
  return `ours ${ours} s, Swarm ${theirs} s: × ${(oursMs / swarmMs).toFixed(2)}`;
}

/** A board that is lost again and again keeps its pods for a while. A leader that has just started knows of no loss. */
async function forgetLosses({ record }: Lab): Promise<void> {
  process.kill(brambleProcess(record.name, leader), "SIGKILL");
  await waitUntilReady(record, record.boards);
}

async function isSpread(lab: Lab, deployed: DeployedPods): Promise<boolean> {
  const all = await deployed.ready();
  const elsewhere = await deployed.ready(lost);
  const tasks = await runningTasks(lab, name);
  const tasksElsewhere = await runningTasks(lab, name, lost);
  return all === replicas && elsewhere < replicas && tasks === replicas && tasksElsewhere < replicas;
}

async function loseBoard(lab: Lab, deployed: DeployedPods): Promise<Loss> {
  const address = await lab.kubectl(["get", "service", "client", "-o", "jsonpath={.spec.clusterIP}"]);
  const { all } = await requestsFromPod(lab, "b2", `http://${address}/`, askSeconds);
  const lostAt = performance.now();
  await lab.kill(lost);
  const since = async (what: string, count: () => Promise<number>) => {
    await waitUntil(`${what} runs whole without ${lost}`, deadlineMs, async () => (await count()) >= replicas, 100);
    return performance.now() - lostAt;
  };
  const [oursMs, swarmMs] = await Promise.all([
    since("the Deployment", () => deployed.ready(lost)),
    since("the Swarm's service", () => runningTasks(lab, name, lost)),
  ]);
  return { oursMs, swarmMs, errorMs: outageMs(await all) };
}

/** A pod on each board, which asks and answers. */
const site = [
  {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "client" },
    spec: {
      selector: { matchLabels: { app: "client" } },
      template: {
        metadata: { labels: { app: "client" } },
        spec: { containers: [{ name: "client", image: sampleImageName, imagePullPolicy: "Never" }] },
      },
    },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "client" },
    spec: { selector: { app: "client" }, ports: [{ port: 80, targetPort: 8080 }] },
  },
];
