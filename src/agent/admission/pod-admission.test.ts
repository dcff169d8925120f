import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { nodeObject, podObject, TestBoard, testFacts } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime, passTimeUntil } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "../pod/observed-pod.ts";

const container = (more: object) => ({ containers: [{ name: "main", image: "busybox:test", ...more }] });
const onPort80 = container({ ports: [{ containerPort: 80, hostPort: 80 }] });

describe("a board to which a pod is bound that does not fit", () => {
  let clock: VirtualClock;
  let engine: SimulatedRuntime;
  let board: TestBoard;
  beforeEach(async () => {
    clock = new VirtualClock();
    engine = new SimulatedRuntime({ clock, images: ["busybox:test"] });
    board = await TestBoard.make(engine, clock);
  });
  afterEach(() => board.remove());

  const phase = (name: string) => board.voter.status(name)?.["phase"];
  const until = (name: string, wanted: string) =>
    passTimeUntil(clock, 100, `pod ${name} is ${wanted}`, () => phase(name) === wanted);
  const running = () =>
    engine.containers.filter(({ state }) => state === "running").map(({ labels }) => labels[label.pod] ?? "");

  it("refuses it with Kubernetes' reason, starts nothing of it, and lets it be deleted", async () => {
    board.voter.put(nodeObject, podObject("web", onPort80));
    await board.startAgent();
    board.voter.connect();
    await until("web", "Running");
    const late = podObject("late", onPort80);
    board.voter.put(late);
    await until("late", "Failed");
    const status = board.voter.status("late");
    expect(status).toMatchObject({
      reason: "NodePorts",
      message:
        "Pod was rejected: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
    });
    expect(board.voter.eventReasons).toContain("NodePorts");

    // The voter has stored the status: there is nothing to add, now or after a restart.
    const reports = () => board.voter.items.filter((item) => item.type === "podStatus" && item.name === "late").length;
    board.voter.put({ ...late, status });
    await board.stopAgent();
    await board.startAgent();
    board.voter.connect();
    board.voter.put(podObject("next"));
    await until("next", "Running");
    expect(reports()).toBe(1);
    expect(engine.containers.map(({ labels }) => labels[label.pod])).not.toContain("late");

    board.voter.put({ ...podObject("late", onPort80, { deletionTimestamp: "2026-01-01T00:00:00Z" }), status });
    await eventually("the pod is gone", () => board.voter.isGone("uid-late"));
  });

  it("takes it if the label that it wants, or the end of the pod in its way, comes a moment later", async () => {
    board.voter.put(nodeObject, podObject("web", onPort80));
    await board.startAgent();
    board.voter.connect();
    await until("web", "Running");
    board.voter.put(podObject("heir", onPort80), podObject("picky", { nodeSelector: { zone: "barn" } }));
    await eventually("the pods have arrived", () => board.store.writes === 2);
    board.voter.remove("Pod default/web");
    board.voter.put({ ...nodeObject, metadata: { ...nodeObject.metadata, labels: { zone: "barn" } } });
    await until("heir", "Running");
    await until("picky", "Running");
  });

  it("keeps every pod that it has begun to run, whatever has changed when it starts again without a voter", async () => {
    const node = { ...nodeObject, metadata: { ...nodeObject.metadata, labels: { zone: "barn" } } };
    const large = container({ resources: { requests: { memory: "800Mi" } } });
    board.voter.put(node, podObject("picky", { nodeSelector: { zone: "barn" } }), podObject("large", large));
    await board.startAgent();
    board.voter.connect();
    await until("picky", "Running");
    await until("large", "Running");
    board.voter.put(nodeObject);
    await eventually("the label is gone", () => board.store.writes === 2);
    board.voter.disconnect();
    engine.losePower();
    await board.stopAgent();
    engine.comeBack();
    // Its containers may be lost as well: their files still show that the board had them.
    for (const { id } of engine.containers) await engine.remove(id);
    board.facts = { ...testFacts, memoryBytes: 512 * 1024 ** 2, bootId: "another" };
    await board.startAgent();
    await eventually("both run", () => new Set(running()).size === 2);
    await passTime(clock, 10_000);
    board.voter.put(podObject("next"));
    board.voter.connect();
    await until("next", "Running");
    expect([phase("picky"), phase("large")]).toEqual(["Running", "Running"]);
  });
});
