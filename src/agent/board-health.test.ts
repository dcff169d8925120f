/** What the fleet hears of a board whose parts break, with a real agent on a simulated engine. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";

let bench: AgentBench;

beforeEach(async () => {
  bench = await agentBench();
  bench.board.voter.put(nodeObject, podObject("web"));
  await bench.board.startAgent();
  bench.board.voter.connect();
  await bench.settled("web", "Running");
});
afterEach(() => bench.board.remove());

const node = () => nodeSchema.parse(bench.board.voter.nodes.at(-1));
const badConditions = () =>
  (node().status.conditions ?? []).flatMap(({ type, status }) =>
    (status === "True") === (type === "Ready") ? [] : type,
  );

it("a board that is well says so in its conditions, and has no annotation for it", () => {
  expect(node().status.conditions?.map(({ type }) => type)).toEqual(
    expect.arrayContaining(["NetworkUnavailable", "Degraded"]),
  );
  expect(badConditions()).toEqual([]);
  expect(node().metadata.annotations).not.toHaveProperty(["bramble.io/health"]);
});

it("a frozen engine makes the board NotReady within 30 s, is revived, and keeps its pods", async () => {
  const before = bench.containers();
  const sinceMs = bench.clock.nowMs();
  bench.engine.isFrozen = true;
  await bench.advanceUntil("the board is not Ready", () => bench.readiness() === "False");
  expect(bench.clock.nowMs() - sinceMs).toBeLessThanOrEqual(30_000);
  expect(healthOf(node())).toMatchObject([{ part: "engine", reason: "ContainerEngineDown" }]);
  expect(bench.engine.revivals[0]).toBeGreaterThanOrEqual(12_000);
  bench.engine.isFrozen = false;
  await bench.advanceUntil("the board is Ready", () => bench.readiness() === "True");
  expect([healthOf(node()), bench.containers()]).toEqual([[], before]);
});

it("a pod whose link is gone is connected again, and not restarted", async () => {
  const before = bench.containers();
  bench.board.network.attached.clear();
  await bench.advanceUntil("the pod is connected", () => bench.board.network.attached.has("uid-web"));
  expect(bench.containers()).toEqual(before);
});

it("a board that cannot store its slice says so", async () => {
  const { store, voter } = bench.board;
  const { change, replace } = store;
  store.change = store.replace = () => Promise.reject(new Error("Read-only file system"));
  voter.put(podObject("new"));
  await bench.advanceUntil("the board is degraded", () => badConditions().includes("Degraded"));
  expect(healthOf(node())[0]?.message).toContain("cannot store them: Read-only file system");
  Object.assign(store, { change, replace });
  await bench.advanceUntil("the board is well", () => badConditions().length === 0);
  await eventually("the new pod runs", () => bench.statusOf("new")?.phase === "Running");
});
