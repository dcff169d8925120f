import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { label } from "./pod/observed-pod.ts";

describe("a board's agent", () => {
  let bench: AgentBench;
  let engine: SimulatedRuntime;
  let board: TestBoard;

  beforeEach(async () => {
    bench = await agentBench();
    ({ engine, board } = bench);
  });
  afterEach(() => board.remove());

  it("changes the resources of running containers, as their policies say and as far as there is room", async () => {
    const withRequests = (memory: string, restartPolicy = "NotRequired") => ({
      containers: [
        {
          name: "main",
          image: "busybox:test",
          resources: { requests: { memory }, limits: { memory } },
          resizePolicy: [{ resourceName: "memory", restartPolicy }],
        },
      ],
    });
    const conditionOf = (type: string) => {
      const conditions: readonly { type: string; reason?: string }[] = Object(board.voter.status("web"))?.conditions;
      return conditions.find((condition) => condition.type === type);
    };
    const memory = () => Object(board.voter.status("web"))?.containerStatuses[0]?.resources?.limits?.memory;
    board.voter.put(nodeObject, podObject("web", withRequests("64Mi")), podObject("other", withRequests("256Mi")));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await bench.settled("other", "Running");
    const idOfWeb = () =>
      bench.running().find(({ labels }) => labels[label.uid] === "uid-web" && labels[label.role] === "app")?.id ?? "";
    const id = idOfWeb();

    board.voter.put(podObject("web", withRequests("128Mi")));
    await eventually("it has more memory", () => memory() === "128Mi");
    expect(engine.specOf(id).resources.memoryBytes).toBe(128 * 1024 ** 2);
    expect(idOfWeb()).toBe(id);

    board.voter.put(podObject("web", withRequests("2Gi")));
    await eventually("it never fits", () => conditionOf("PodResizePending")?.reason === "Infeasible");
    board.voter.put(podObject("web", withRequests("800Mi")));
    await eventually("it waits for room", () => conditionOf("PodResizePending")?.reason === "Deferred");
    expect(memory()).toBe("128Mi");
    board.voter.remove("Pod default/other");
    await eventually("it has the room", () => memory() === "800Mi");
    expect(conditionOf("PodResizePending")).toBeUndefined();

    board.voter.put(podObject("web", withRequests("64Mi", "RestartContainer")));
    await eventually("another container", () => bench.restarts("web") === 1 && memory() === "64Mi");
    expect(idOfWeb()).not.toBe(id);
  });

  it.each([
    [false, "limits", true],
    [false, "requests", false],
    [true, "limits", false],
  ])(
    "reports a memory limit without effect (memory cgroup: %s, with %s: %s)",
    async (limitsMemory, kind, isReported) => {
      await board.remove();
      ({ board } = await agentBench({ limitsMemory }));
      const containers = [{ name: "main", image: "busybox:test", resources: { [kind]: { memory: "64Mi" } } }];
      board.voter.put(nodeObject, podObject("web", { containers }));
      await board.startAgent();
      board.voter.connect();
      await eventually("it has started", () => board.voter.eventReasons.includes("Started"));
      expect(board.voter.eventReasons.includes("MemoryLimitNotEnforced")).toBe(isReported);
    },
  );

  it.each([
    [200, 2],
    [464, 2],
    [906, 4],
    [7_800, 8],
  ])("with %i MiB of memory starts %i containers at a time", async (mebibytes, count) => {
    board.facts = { ...board.facts, memoryBytes: mebibytes * 1024 ** 2 };
    const start = engine.start.bind(engine);
    const slow = Promise.withResolvers<void>();
    const starts = { now: 0, most: 0 };
    engine.start = async (id) => {
      starts.now += 1;
      starts.most = Math.max(starts.most, starts.now);
      await slow.promise;
      await start(id);
      starts.now -= 1;
    };
    const names = Array.from({ length: 12 }, (_, at) => `web-${at}`);
    board.voter.put(nodeObject, ...names.map((name) => podObject(name)));
    await board.startAgent();
    board.voter.connect();
    await eventually("containers are starting", () => starts.now >= count).finally(slow.resolve);
    for (const name of names) await bench.settled(name, "Running");
    expect(starts.most).toBe(count);
  });
});
