/** What it costs a voter to replace a DaemonSet's pods on boards with real agents. It is counted, not timed. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, type MockInstance, vi } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { eventResource } from "#api/kinds/event.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiServer } from "#apiserver/api-server.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { startTestAgent, type TestAgent } from "#test/support/agent/start-test-agent.ts";
import { TestMounts, TestSliceStore, testFacts } from "#test/support/agent/test-board.ts";
import { BoardCable } from "#test/support/boards/board-cable.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { isUsingFiles } from "#test/support/lib/file-work.ts";

const boardCount = 10;
/** For the new template, its revision, a dry run and the DaemonSet's status. It is less than one for each pod. */
const forTheSet = 9;
const image = "hello:1";
const hello = { namespace: "default", name: "hello" };
let fleet: SmallFleet;
let directory: string;
let agents: TestAgent[];
let requests: MockInstance<ApiServer["request"]>;

beforeEach(async () => {
  fleet = await SmallFleet.start([]);
  directory = await mkdtemp(join(tmpdir(), "bramble-budget-"));
  requests = vi.spyOn(fleet.test.api, "request");
  agents = [];
  for (let number = 1; number <= boardCount; number += 1) agents.push(await startBoard(number));
  await pass(1_000);
  const labels = { app: "hello" };
  const set = daemonSetResource.schema.parse({
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: hello,
    spec: {
      selector: { matchLabels: labels },
      updateStrategy: { rollingUpdate: { maxUnavailable: "100%" } },
      template: { metadata: { labels }, spec: { containers: [{ name: "hello", image }] } },
    },
  });
  await fleet.client.create(daemonSetResource, set);
  await pass(3_000);
});

afterEach(async () => {
  vi.restoreAllMocks();
  for (const agent of agents) await agent[Symbol.asyncDispose]();
  await fleet.stop();
  await rm(directory, { recursive: true, force: true });
});

async function startBoard(number: number): Promise<TestAgent> {
  const { clock } = fleet.test;
  const node = `b${number}`;
  const link = new BoardCable(node);
  const agent = await startTestAgent({
    node,
    clock,
    link,
    facts: { ...testFacts, addresses: [`10.99.0.${number}`] },
    dataDir: join(directory, node),
    runtime: new SimulatedRuntime({ clock, images: [image] }),
    mounts: new TestMounts(),
    sliceStore: new TestSliceStore(),
  });
  link.plugInto(fleet.socket);
  return agent;
}

/** Time stands still while agents write files and the voter signs tokens, so that the machine's speed changes no count. */
async function pass(durationMs: number): Promise<void> {
  const isSigning = () =>
    requests.mock.calls.some(
      ([{ path }], at) => path.endsWith("/token") && requests.mock.settledResults[at]?.type === "incomplete",
    );
  for (let passedMs = 0; passedMs < durationMs; passedMs += 20) {
    await fleet.pass(20);
    while (isUsingFiles() || isSigning()) await new Promise(setImmediate);
  }
}

it("replaces each pod within the budgets of requests, replicated writes and messages", async () => {
  requests.mockClear();
  const writes = vi.spyOn(fleet.test.store, "transact");
  const sent = vi.spyOn(fleet.socket, "send");
  const received = vi.spyOn(fleet.socket, "receive");
  const template = { metadata: { annotations: { version: "2" } } };
  await fleet.client.mergePatch(daemonSetResource, hello, { spec: { template } });
  await pass(3_000);
  const forEachPod = (calls: readonly unknown[]) => calls.length / boardCount;
  // Mark as deleted, the containers' end, remove, create, Running. A further request gets a token.
  expect(forEachPod(writes.mock.calls.slice(forTheSet))).toBeLessThanOrEqual(5);
  expect(forEachPod(requests.mock.calls.slice(forTheSet))).toBeLessThanOrEqual(6);
  expect(forEachPod(received.mock.calls)).toBeLessThanOrEqual(4);
  expect(forEachPod(sent.mock.calls)).toBeLessThanOrEqual(7);

  const { status } = await fleet.client.get(daemonSetResource, hello);
  expect(status).toMatchObject({ observedGeneration: 2, updatedNumberScheduled: boardCount, numberReady: boardCount });
  const [pod] = (await fleet.client.list(podResource)).items;
  const { items: events } = await fleet.client.list(eventResource);
  const reasons = events
    .filter(({ involvedObject }) => involvedObject.uid === pod?.metadata.uid)
    .map(({ reason }) => reason);
  expect(reasons.sort()).toEqual(["Created", "Pulled", "Scheduled", "Started"]);
});
