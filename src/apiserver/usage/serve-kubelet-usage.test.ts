import { afterAll, beforeEach, expect, it } from "vitest";
import type { BoardCounters } from "#protocol/board-usage.ts";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";

const fleet = await StreamFleet.open();
const status = { capacity: { cpu: "4", memory: "1Gi" } };
await fleet.https.fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" }, status });
afterAll(() => fleet.close());

const measuredMs = Date.parse("2027-01-15T08:00:00Z");
const main = { name: "main", id: "c1", image: "web:1", startedMs: measuredMs - 60_000 };
const counters: BoardCounters = {
  measuredMs,
  windowMs: 1_000,
  board: { cpuNs: 90e9, cpuNanoCores: 500, memoryBytes: 7_000 },
  pods: [
    {
      namespace: "shop",
      name: "web-0",
      uid: "u1",
      cpuNs: 5e9,
      containers: [
        { ...main, cpuNs: 1.5e9, cpuNanoCores: 20, memoryBytes: 1_000 },
        { name: "log", id: "c2", image: "log:2", cpuNs: 0.25e9, cpuNanoCores: 3, memoryBytes: 200 },
      ],
    },
  ],
};
beforeEach(() => {
  fleet.board.plugIn();
  fleet.board.usage = counters;
});

const ask = (path: string) => fleet.https.ask(`/api/v1/nodes/b1/proxy${path}`);

async function readSamples(path: string): Promise<string[]> {
  const lines = (await ask(path)).bytes.toString().split("\n");
  const samples = lines.filter((line) => /^\w/.test(line));
  for (const line of samples) expect(line).toMatch(/ 1800000000000$/);
  return samples.map((line) => line.replace(/ \d+$/, ""));
}

it("gives cAdvisor's series for each container and the board, and none for a pod, which sums would count twice", async () => {
  const ofMain = 'container="main",image="web:1",name="c1",namespace="shop",pod="web-0"';
  const ofLog = 'container="log",image="log:2",name="c2",namespace="shop",pod="web-0"';
  expect(await readSamples("/metrics/cadvisor")).toEqual([
    'container_cpu_usage_seconds_total{id="/",cpu="total"} 90',
    `container_cpu_usage_seconds_total{${ofMain},cpu="total"} 1.5`,
    `container_cpu_usage_seconds_total{${ofLog},cpu="total"} 0.25`,
    'container_memory_working_set_bytes{id="/"} 7000',
    `container_memory_working_set_bytes{${ofMain}} 1000`,
    `container_memory_working_set_bytes{${ofLog}} 200`,
    `container_start_time_seconds{${ofMain}} 1799999940`,
    'container_last_seen{id="/"} 1800000000',
    `container_last_seen{${ofMain}} 1800000000`,
    `container_last_seen{${ofLog}} 1800000000`,
    "machine_cpu_cores 4",
    "machine_memory_bytes 1073741824",
  ]);
  expect(fleet.board.opened.at(-1)).toEqual({ type: "usage", withCounters: true });
});

it("gives the kubelet's resource metrics", async () => {
  expect(await readSamples("/metrics/resource")).toEqual([
    "node_cpu_usage_seconds_total 90",
    "node_memory_working_set_bytes 7000",
    'pod_cpu_usage_seconds_total{namespace="shop",pod="web-0"} 5',
    'pod_memory_working_set_bytes{namespace="shop",pod="web-0"} 1200',
    'container_cpu_usage_seconds_total{container="main",namespace="shop",pod="web-0"} 1.5',
    'container_cpu_usage_seconds_total{container="log",namespace="shop",pod="web-0"} 0.25',
    'container_memory_working_set_bytes{container="main",namespace="shop",pod="web-0"} 1000',
    'container_memory_working_set_bytes{container="log",namespace="shop",pod="web-0"} 200',
    'container_start_time_seconds{container="main",namespace="shop",pod="web-0"} 1799999940',
  ]);
});

it("gives the kubelet's summary", async () => {
  const time = "2027-01-15T08:00:00Z";
  const stats = (usageNanoCores: number, usageCoreNanoSeconds: number, workingSetBytes: number) => ({
    cpu: { time, usageNanoCores, usageCoreNanoSeconds },
    memory: { time, workingSetBytes },
  });
  expect((await ask("/stats/summary?only_cpu_and_memory=true")).json).toEqual({
    node: { nodeName: "b1", ...stats(500, 90e9, 7_000) },
    pods: [
      {
        podRef: { name: "web-0", namespace: "shop", uid: "u1" },
        ...stats(23, 5e9, 1_200),
        containers: [
          { name: "main", startTime: "2027-01-15T07:59:00Z", ...stats(20, 1.5e9, 1_000) },
          { name: "log", ...stats(3, 0.25e9, 200) },
        ],
      },
    ],
  });
});

it("says so if the board is away", async () => {
  fleet.board.unplug("b1 is offline");
  expect((await ask("/metrics/cadvisor")).json).toMatchObject({ code: 503, message: "b1 is offline" });
});
