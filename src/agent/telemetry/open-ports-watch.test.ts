/** What a board with a simulated engine reports of its pod's ports, and what that costs. */
import { expect, it, onTestFinished, vi } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { type BoardTelemetry, boardTelemetrySchema } from "#protocol/telemetry/carriers.ts";
import type { OpenPort } from "#protocol/telemetry/open-ports.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { OpenPortsWatch } from "./open-ports-watch.ts";
import { MeasurementSender } from "./send-measurements.ts";

const container = (fields: object) => ({ containers: [{ name: "main", image: "busybox:test", ...fields }] });
const amount = { usedBytes: 1, totalBytes: 2 };
const link = { receivedBytes: 0, sentBytes: 0 };
const reading = { cpu: { busyMs: 0, totalMs: 0 }, uptimeSeconds: 1, load1: 0, memory: amount, disk: amount, link };

/** Starts a pod on a board with a metered link, which measures every 15 minutes. */
async function startPod(open: () => readonly OpenPort[] | undefined, spec: object = {}) {
  const { board, clock, settled } = await agentBench();
  const program = { checks: 0, cpuMs: () => 0 };
  const gauge = {
    async readOpenPorts() {
      program.checks += 1;
      return open();
    },
    readCpuMs: async () => program.cpuMs(),
  };
  const watch = new OpenPortsWatch(gauge, clock);
  const sent: BoardTelemetry[] = [];
  const ending = new AbortController();
  const sender = new MeasurementSender(
    {
      clock,
      random: seededRandom(1),
      log: silentLogger,
      carrier: { sendTelemetry: (bytes) => sent.push(boardTelemetrySchema.parse(JSON.parse(`${Buffer.from(bytes)}`))) },
      gauge: { read: async () => reading },
      mesh: { peers: async () => [] },
      ports: () => watch.read(),
      podCount: () => 1,
      intervalMs: 15 * 60_000,
    },
    ending.signal,
  );
  watch.onNews = () => sender.onNews();
  onTestFinished(async () => {
    ending.abort(new Error("the test is over"));
    await board.remove();
  });
  board.options = { furtherExtensions: [() => watch] };
  board.voter.put(nodeObject, podObject("web", spec));
  await board.startAgent();
  board.voter.connect();
  await settled("web", "Running");
  const pass = (seconds: number) => passTime(clock, seconds * 1_000, seconds > 60 ? 5_000 : 250);
  return { board, clock, program, sent, pass, watch, reported: () => sent.at(-1)?.ports?.[0] };
}

it("reports within half a minute that a program has settled at its port", async () => {
  const { pass, reported } = await startPod(() => [{ port: 8080 }]);
  await pass(30);
  expect(reported()?.open).toEqual([{ port: 8080 }]);
  expect(reported()?.quietSeconds).toBeGreaterThanOrEqual(20);
});

it("counts no quiet time while a program is busy starting, and reports its port at once", async () => {
  const open = [{ port: 5005 }];
  const { pass, reported, program, clock, watch } = await startPod(() => open);
  program.cpuMs = () => clock.monotonicMs() / 2;
  await pass(240);
  expect(await watch.read()).toMatchObject([{ quietSeconds: 0 }]);
  open.push({ port: 8080 });
  await pass(20);
  expect(reported()?.open).toEqual([{ port: 5005 }, { port: 8080 }]);
});

it("writes nothing and sends no further message for ephemeral sockets, and then stops checking", async () => {
  let port = 40_000;
  const { board, pass, sent, program, reported } = await startPod(() => {
    port += 1;
    return [{ port: 8080 }, { port }, { port, protocol: "UDP" }];
  });
  await pass(40);
  const listWrites = () => board.voter.items.filter(({ type }) => type === "podStatus" || type === "event");
  const writes = listWrites();
  const diskWrites = [vi.spyOn(board.store, "change"), vi.spyOn(board.store, "changeSaved")];
  sent.length = 0;
  await pass(600);
  expect(sent).toEqual([]);
  program.checks = 0;
  await pass(1_800);
  expect(sent).toHaveLength(2);
  expect(program.checks).toBe(2);
  expect(reported()).toMatchObject({ open: [{ port: 8080 }, { port }], quietSeconds: 600 });
  expect(listWrites()).toEqual(writes);
  for (const spy of diskWrites) expect(spy).not.toHaveBeenCalled();
});

it("does not take a restart of the agent for a start of the program", async () => {
  const { board, pass, watch } = await startPod(() => []);
  await pass(700);
  await board.stopAgent();
  expect(await watch.read()).toEqual([]);
  await board.startAgent();
  await expect.poll(() => watch.read()).toMatchObject([{ open: [], quietSeconds: 600 }]);
});

it.each<[string, OpenPort[] | undefined, object]>([
  ["unreadable sockets", undefined, {}],
  ["too many ports", Array.from({ length: 33 }, (_, index) => ({ port: 1_000 + index })), {}],
  ["the board's network", [], { hostNetwork: true }],
  ["NET_ADMIN", [], container({ securityContext: { capabilities: { add: ["NET_ADMIN"] } } })],
  ["privileges", [], container({ securityContext: { privileged: true } })],
  ["a readiness probe that has not passed", [], container({ readinessProbe: { exec: { command: ["slow"] } } })],
])("leaves out a pod with %s", async (_, open, spec) => {
  const { pass, watch } = await startPod(() => open, spec);
  await pass(5);
  expect(await watch.read()).toEqual([]);
});
