/** Containers that must run once do not start again when somebody removes them from the engine. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { label } from "./pod/observed-pod.ts";

const image = "busybox:test";
let bench: AgentBench;
/** The names of the containers that have started. */
let starts: string[];

beforeEach(async () => {
  starts = [];
  bench = await agentBench({ endsAtOnce: ({ labels }) => void starts.push(labels[label.container] ?? "") });
});
afterEach(() => bench.board.remove());

async function start(spec: object): Promise<void> {
  bench.board.voter.put(nodeObject, podObject("job", spec));
  await bench.board.startAgent();
  bench.board.voter.connect();
}

async function findRunning(name: string): Promise<string> {
  const status = await eventually(`${name} runs`, () => {
    const { initContainerStatuses = [], containerStatuses = [] } = bench.statusOf("job") ?? {};
    return [...initContainerStatuses, ...containerStatuses].find((each) => each.name === name && each.state.running);
  });
  return status.containerID?.replace("docker://", "") ?? "";
}

const countStarts = (name: string) => starts.filter((each) => each === name).length;

it.each([
  ["Never", 0, "Succeeded"],
  ["Never", 3, "Failed"],
  ["OnFailure", 0, "Succeeded"],
])("%s with status %i stays %s after a prune and a power cut without a link", async (restartPolicy, code, phase) => {
  const { board, engine } = bench;
  await start({ restartPolicy });
  const id = await findRunning("main");
  board.voter.disconnect();
  engine.exit(id, code);
  await eventually("the sandbox is gone", () => bench.running().length === 0);
  await bench.prune();
  await board.stopAgent();
  board.facts = { ...board.facts, bootId: "next" };
  await board.startAgent();
  board.voter.connect();
  await bench.settled("job", phase);
  expect(bench.statusOf("job")?.containerStatuses).toMatchObject([{ state: { terminated: { exitCode: code } } }]);
  expect(countStarts("main")).toBe(1);
});

it("a finished container of a pod that still runs stays finished, and the pod can be deleted", async () => {
  const spec = { restartPolicy: "OnFailure", containers: ["first", "second"].map((name) => ({ name, image })) };
  await start(spec);
  const second = await findRunning("second");
  bench.engine.exit(await findRunning("first"), 0);
  await eventually("it has ended", () => bench.statusOf("job")?.containerStatuses?.[0]?.state.terminated);
  await bench.prune();
  bench.engine.exit(second, 0);
  await bench.settled("job", "Succeeded");
  expect(countStarts("first")).toBe(1);
  bench.board.voter.put(podObject("job", spec, { deletionTimestamp: "2026-01-01T00:00:00Z" }));
  await eventually("the pod is gone", () => bench.board.voter.isGone("uid-job"));
});

it("an init container that was pruned does not run beside the next one", async () => {
  await start({ restartPolicy: "Never", initContainers: ["import", "check"].map((name) => ({ name, image })) });
  bench.engine.exit(await findRunning("import"), 0);
  const check = await findRunning("check");
  await bench.prune();
  bench.engine.exit(check, 0);
  await findRunning("main");
  expect(countStarts("import")).toBe(1);
});

it("a pod with Never fails if its container is removed while the agent is stopped", async () => {
  await start({ restartPolicy: "Never" });
  const id = await findRunning("main");
  await bench.board.stopAgent();
  await bench.engine.remove(id);
  await bench.board.startAgent();
  bench.board.voter.connect();
  await bench.settled("job", "Failed");
  expect(bench.statusOf("job")?.containerStatuses?.[0]?.state.terminated?.message).toContain("result is unknown");
  expect(countStarts("main")).toBe(1);
});
