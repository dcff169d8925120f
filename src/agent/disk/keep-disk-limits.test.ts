import { afterEach, beforeEach, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTimeUntil } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "../pod/observed-pod.ts";

let board: TestBoard;
let clock: VirtualClock;
let engine: SimulatedRuntime;
let diskBytes = 0;
let measured: Set<string | undefined>;

beforeEach(async () => {
  clock = new VirtualClock();
  measured = new Set();
  engine = new SimulatedRuntime({
    clock,
    images: ["busybox:test"],
    uses: ({ labels }) => {
      measured.add(labels[label.pod]);
      return { memoryBytes: 0, diskBytes };
    },
  });
  board = await TestBoard.make(engine, clock);
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
});
afterEach(async () => {
  await board.stopAgent();
  await board.remove();
});

it("ends a pod whose container writes more than it may, and measures no others", async () => {
  const resources = { limits: { "ephemeral-storage": "1Mi" } };
  board.voter.put(podObject("free"));
  board.voter.put(podObject("web", { containers: [{ name: "main", image: "busybox:test", resources }] }));
  await passTimeUntil(clock, 100, "the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  diskBytes = 2 ** 21;
  await passTimeUntil(clock, 30_000, "the pod is evicted", () => board.voter.status("web")?.["reason"] === "Evicted");
  expect(board.voter.status("web")?.["message"]).toMatch(/^Pod ephemeral local storage usage exceeds the total limit/);
  expect([...measured]).toEqual(["web"]);
});

it("starts such a pod again after five minutes if no voter can replace it", async () => {
  const resources = { limits: { "ephemeral-storage": "1Mi" } };
  diskBytes = 0;
  board.voter.put(podObject("web", { containers: [{ name: "main", image: "busybox:test", resources }] }));
  await eventually("the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  board.voter.disconnect();
  const isRunning = () =>
    engine.containers.some(({ labels, state }) => labels[label.container] === "main" && state === "running");
  diskBytes = 2 ** 21;
  await passTimeUntil(clock, 1_000, "the pod has ended", () => !isRunning());
  diskBytes = 0;
  const endedMs = clock.monotonicMs();
  await passTimeUntil(clock, 10_000, "the pod runs again", isRunning);
  expect(clock.monotonicMs() - endedMs).toBeGreaterThan(60_000);
});
