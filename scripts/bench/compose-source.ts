/** Another client's latency at the leader while a source converts and applies the largest Compose project. */
import { setTimeout as pause } from "node:timers/promises";
import { addLabSource } from "#test/lab/lab-source.ts";
import type { FileChanges } from "#test/support/git-server.ts";
import type { BenchRun } from "./bench-run.ts";
import { HttpsClient } from "./https-client.ts";
import { openKubernetes } from "./kubernetes-server.ts";
import { onLab } from "./on-lab.ts";
import { quantile } from "./statistics.ts";

const goalMs = 100;
const askMs = 20;
const phaseMsMax = 300_000;
const core = "/api/v1/namespaces/default";
const sourcePath = "/apis/bramble.io/v1/namespaces/default/manifestsources/git";

/** 200 services in included files, with as many variables as the limit of 200,000 values allows. No pod starts. */
function largestProject(): FileChanges {
  const variables = Array.from({ length: 470 }, (_, index) => `V${index}: $TAG`).join(", ");
  const names = Array.from({ length: 200 }, (_, index) => `s${index}`);
  const service = (name: string) =>
    `services:\n  ${name}: {image: web, deploy: {replicas: 0}, environment: {${variables}}}\n`;
  return {
    "shop/compose.yaml": `include: [${names.map((name) => `${name}.yaml`)}]`,
    "shop/.env": "TAG=1",
    ...Object.fromEntries(names.map((name) => [`shop/${name}.yaml`, service(name)])),
  };
}

export function composeSource(bench: BenchRun): Promise<void> {
  return onLab(
    async (lab) => {
      await using git = await addLabSource(lab, {
        "map.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: read}}",
      });
      const client = new HttpsClient(openKubernetes(lab.kubeconfig).target);
      const suspend = (is: boolean) =>
        client.size("PATCH", sourcePath, JSON.stringify({ spec: { suspend: is } }), "application/merge-patch+json");
      try {
        await suspend(true);
        const commit = git.push(largestProject());
        const isApplied = async () => hasApplied(await client.text("GET", sourcePath), commit);
        const hasBegunToApply = async () => (await client.text("GET", `${core}/services?limit=2`)).includes('"s0"');
        const quietUntilMs = performance.now() + (bench.quick ? 10_000 : 30_000);
        const quiet = await measureUntil(client, async () => performance.now() > quietUntilMs);
        await suspend(false);
        const converting = await measureUntil(client, async () => (await isApplied()) || hasBegunToApply());
        const applying = await measureUntil(client, isApplied);
        console.log(`the source        seconds  requests  failed   p99 ms   max ms   (goal: p99 < ${goalMs} ms)`);
        for (const [name, figures] of Object.entries({ quiet, converting, applying })) print(name, figures);
        bench.keep({ quiet, converting, applying });
      } finally {
        client.close();
      }
    },
    { boards: 1, voters: 1 },
  );
}

/** Throws if the source has refused the project. */
function hasApplied(source: string, commit: string): boolean {
  const { revision, conditions } = JSON.parse(source).status;
  if (conditions[0].status === "False") throw new Error(conditions[0].message);
  return revision === commit;
}

interface Figures {
  readonly seconds: number;
  readonly requests: number;
  readonly failed: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** Sends requests at a fixed rate, answered or not, so that a stall counts for each request that it delays. */
async function measureUntil(client: HttpsClient, isOver: () => Promise<boolean>): Promise<Figures> {
  const startedMs = performance.now();
  const requests: Promise<number>[] = [];
  let failed = 0;
  const ask = async () => {
    const sentMs = performance.now();
    await client.size("GET", `${core}/configmaps/read`).catch(() => {
      failed += 1;
    });
    return performance.now() - sentMs;
  };
  const asking = setInterval(() => requests.push(ask()), askMs);
  try {
    do {
      if (performance.now() - startedMs > phaseMsMax) throw new Error(`the source took more than ${phaseMsMax} ms`);
      await pause(200);
    } while (!(await isOver()));
  } finally {
    clearInterval(asking);
  }
  const seconds = (performance.now() - startedMs) / 1_000;
  const latenciesMs = await Promise.all(requests);
  return {
    seconds,
    requests: requests.length,
    failed,
    p99Ms: quantile(latenciesMs, 0.99),
    maxMs: Math.max(...latenciesMs),
  };
}

function print(name: string, { seconds, requests, failed, p99Ms, maxMs }: Figures): void {
  const columns = [seconds, requests, failed, p99Ms, maxMs].map((figure) => figure.toFixed(0).padStart(9));
  console.log(name.padEnd(16) + columns.join(""));
}
