import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { podStatusSchema } from "#api/kinds/pod-status.ts";
import type { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { apiObject } from "#protocol/board-link.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { makeService } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "./pod/observed-pod.ts";
import { RuntimeUnavailableError } from "./ports/runtime.ts";

const image = "busybox:test";

describe("a board's agent", () => {
  let bench: AgentBench;
  let clock: VirtualClock;
  let engine: SimulatedRuntime;
  let board: TestBoard;

  beforeEach(async () => {
    bench = await agentBench();
    ({ clock, engine, board } = bench);
  });
  afterEach(() => board.remove());

  it("keeps containers over a restart of the agent, with nobody to talk to", async () => {
    board.voter.put(nodeObject, podObject("web"), podObject("db"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await bench.settled("db", "Running");
    const before = bench.containers();
    board.voter.disconnect();
    await board.stopAgent();
    board.voter.items.length = 0;
    await board.startAgent();
    await passTime(clock, 300_000);
    await eventually("the network is attached again", () => board.network.attached.size === 2);
    board.voter.connect();
    await eventually("the board reports", () => board.voter.nodes.length > 0);
    expect(bench.containers()).toEqual(before);
    expect(board.voter.sent.at(-1)).toBe("current");
  });

  it("keeps a running pod's host ports after a restart, also while it cannot attach the pod again", async () => {
    const containers = [{ name: "main", image, ports: [{ containerPort: 80, hostPort: 8080 }] }];
    board.voter.put(nodeObject, podObject("web", { containers }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    board.voter.disconnect();
    await board.stopAgent();
    board.network.hostPorts.clear();
    board.services.length = 0;
    vi.spyOn(board.network, "attach").mockRejectedValue(new Error("ip has failed"));
    await board.startAgent();
    await bench.advanceUntil("the rules are written", () => board.services.length > 0);
    expect([...board.network.hostPorts.values()]).toMatchObject([[{ port: 8080 }]]);
  });

  it("detaches a deleted pod whose sandbox somebody else has removed", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    expect(board.network.attached.size).toBe(1);
    const removals = engine.containers.map(({ id }) => engine.remove(id));
    board.voter.put(podObject("web", {}, { deletionTimestamp: "2030-01-01T00:00:00Z", resourceVersion: "99" }));
    await Promise.all(removals);
    await bench.advanceUntil("the pod is gone", () => board.voter.items.some(({ type }) => type === "podGone"));
    expect(board.network.attached.size).toBe(0);
  });

  it("detaches a pod that ends because somebody else has removed its sandbox", async () => {
    board.voter.put(nodeObject, podObject("job", { restartPolicy: "Never" }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("job", "Running");
    expect(board.network.attached.size).toBe(1);
    const stop = vi.spyOn(engine, "stop");
    const detach = vi.spyOn(board.network, "detach");
    const sandboxes = engine.containers.filter(({ labels }) => labels[label.role] === "sandbox");
    await Promise.all(sandboxes.map(({ id }) => engine.remove(id)));
    await bench.advanceUntil("the pod is detached", () => board.network.attached.size === 0);
    // Containers may need the network while they stop.
    expect(stop).toHaveBeenCalledBefore(detach);
  });

  it("does not detach a deleted pod that has no sandbox at the start, since a stand-in may use its link", async () => {
    const detach = vi.spyOn(board.network, "detach");
    board.voter.put(nodeObject, podObject("web", {}, { deletionTimestamp: "2030-01-01T00:00:00Z" }));
    await board.startAgent();
    board.voter.connect();
    await bench.advanceUntil("the pod is gone", () => board.voter.items.some(({ type }) => type === "podGone"));
    expect(detach).not.toHaveBeenCalled();
  });

  describe("after a restart, of a pod whose readiness is probed", () => {
    const isReady = (status: string) => () => bench.conditionsOf("web")["Ready"] === status;
    /** What the board's own Services were told of the pod. */
    const endpoints = () =>
      board.services.flatMap(({ upserts }) =>
        upserts.flatMap((service) => service.endpoints.map(({ ready }) => ready)),
      );
    const reports = () => board.voter.items.filter((item) => item.type === "podStatus").length;

    beforeEach(async () => {
      const readinessProbe = { exec: { command: ["true"] }, periodSeconds: 60, failureThreshold: 3 };
      const web = { containers: [{ name: "main", image, readinessProbe }] };
      board.voter.put(nodeObject, podObject("web", web, { labels: { app: "web" } }));
      board.store.keepFleet({ upserts: [apiObject.parse(makeService("web"))], removes: [] });
      await board.store.writeFleet();
      await board.startAgent();
      board.voter.connect();
      await bench.advanceUntil("it is ready", isReady("True"));
      board.voter.disconnect();
      await board.stopAgent();
      board.voter.items.length = 0;
      board.services.length = 0;
    });

    it("says that it is ready, to the fleet and to its own Services, and nothing before", async () => {
      await board.startAgent();
      board.voter.connect();
      await bench.advanceUntil("the Services are told", () => board.services.length > 0);
      await bench.advanceUntil("the pod is reported", isReady("True"));
      expect(endpoints()).toEqual([true]);
      expect(reports()).toBe(1);
    });

    it("says nothing while its probe fails less often than it may", async () => {
      bench.commands.isWell = false;
      await board.startAgent();
      board.voter.connect();
      const failures = () => board.voter.eventReasons.filter((reason) => reason === "Unhealthy").length;
      await bench.advanceUntil("a probe has failed", () => failures() > 0);
      bench.commands.isWell = true;
      await bench.advanceUntil("the pod is reported", isReady("True"));
      expect(endpoints()).toEqual([true]);
      expect(reports()).toBe(1);
    });

    it("says that it is not ready once its probe has failed as often as it may", async () => {
      bench.commands.isWell = false;
      await board.startAgent();
      board.voter.connect();
      await bench.advanceUntil("the pod is reported", isReady("False"));
      expect(reports()).toBe(1);
      await bench.advanceUntil("the Services are told", () => endpoints().length > 0);
      expect(endpoints()).toEqual([false]);
    });
  });

  it("brings every pod back after a power loss without any voter, under its old address", async () => {
    board.voter.put(nodeObject, podObject("web"), podObject("db"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("db", "Running");
    await bench.settled("web", "Running");
    const addresses = [...board.network.attached];
    board.voter.disconnect();
    engine.losePower();
    await board.stopAgent();
    board.network.attached.clear();
    engine.comeBack();
    await board.startAgent();
    await eventually("both pods run", () => bench.running().length === 4);
    expect(new Set(board.network.attached)).toEqual(new Set(addresses));
    board.voter.connect();
    await eventually("the restart is reported", () => bench.restarts("web") === 1 && bench.restarts("db") === 1);
    expect(board.voter.status("web")).toMatchObject({
      phase: "Running",
      containerStatuses: [{ lastState: { terminated: { exitCode: 255 } } }],
    });
  });

  describe("starts a pod of a StatefulSet after a power loss", () => {
    const labels = { "statefulset.kubernetes.io/pod-name": "db-0" };
    const own = () => engine.containers.filter((one) => one.labels[label.pod] === "db-0");
    const isBack = () => own().some(({ state }) => state === "running");

    beforeEach(async () => {
      board.voter.put(nodeObject, podObject("web"), podObject("db-0", {}, { labels }));
      await board.startAgent();
      board.voter.connect();
      await bench.settled("db-0", "Running");
      await bench.settled("web", "Running");
      board.voter.disconnect();
      engine.losePower();
      await board.stopAgent();
      engine.comeBack();
      board.network.hostPorts.clear();
    });

    it("once a voter has said that no other board runs it", async () => {
      await board.startAgent();
      await eventually("the other pod runs", () => bench.running().length === 2);
      expect(isBack()).toBe(false);
      board.voter.connect();
      await eventually("it runs", isBack);
    });

    it("never if a person had it replaced meanwhile", async () => {
      board.voter.remove("Pod default/db-0");
      await board.startAgent();
      await eventually("the other pod runs", () => bench.running().length === 2);
      board.voter.connect();
      await eventually("nothing is left of it", () => own().length === 0);
      expect([...board.network.hostPorts.keys()], "it never got a network").toEqual(["uid-web"]);
    });

    it("after 15 s without any voter", async () => {
      await board.startAgent();
      await eventually("the other pod runs", () => bench.running().length === 2);
      await passTime(clock, 14_000);
      expect(isBack()).toBe(false);
      await passTime(clock, 1000);
      await eventually("it runs", isBack);
    });

    it("15 s after the board has opened its link, which does not wait for the pods then", async () => {
      const link = Promise.withResolvers<void>();
      board.options = { ...board.options, whenLinkOpens: link.promise };
      await board.startAgent();
      await board.agent.whenPodsStarted();
      await passTime(clock, 20_000);
      link.resolve();
      await passTime(clock, 14_000);
      expect(isBack()).toBe(false);
      await passTime(clock, 1000);
      await eventually("it runs", isBack);
    });
  });

  it("starts a client of the API only with its token, if a voter answers in time", async () => {
    const volumes = [{ name: "access", projected: { sources: [{ serviceAccountToken: { path: "token" } }] } }];
    board.voter.grant = ({ id }) => ({ type: "granted", id, token: "granted" });
    board.voter.put(nodeObject, podObject("web"), podObject("operator", { serviceAccountName: "operator", volumes }));
    await board.startAgent();
    board.voter.connect();
    for (const name of ["web", "operator"]) await bench.settled(name, "Running");
    board.voter.disconnect();
    engine.losePower();
    await board.stopAgent();
    engine.comeBack();
    board.network.hostPorts.clear();

    await board.startAgent();
    await eventually("the other pod runs", () => bench.running().length >= 2);
    expect([...board.network.hostPorts.keys()]).toEqual(["uid-web"]);
    board.voter.connect();
    await eventually("both pods run", () => bench.running().length === 4);
  });

  it("tells when it has started its pods after a power loss, without any voter", async () => {
    board.voter.put(nodeObject, podObject("web"), podObject("cache"));
    await board.startAgent();
    board.voter.connect();
    for (const name of ["web", "cache"]) await bench.settled(name, "Running");
    board.voter.disconnect();
    engine.losePower();
    await board.stopAgent();
    engine.comeBack();
    await board.startAgent();
    await board.agent.whenPodsStarted();
    expect(bench.running()).toHaveLength(4);
  });

  it("tells pods that a power loss ended, or restarted, from those that failed", async () => {
    board.voter.put(
      nodeObject,
      podObject("once", { restartPolicy: "Never" }),
      podObject("faulty", { restartPolicy: "Never" }),
      podObject("again", { restartPolicy: "OnFailure" }),
    );
    await board.startAgent();
    board.voter.connect();
    for (const name of ["once", "faulty", "again"]) await bench.settled(name, "Running");
    board.voter.disconnect();
    const faulty = engine.containers.find(
      ({ labels }) => labels["bramble.io/pod-name"] === "faulty" && labels["bramble.io/role"] === "app",
    );
    engine.exit(faulty?.id ?? "", 1);
    engine.losePower();
    await board.stopAgent();
    engine.comeBack();
    board.facts = { ...board.facts, bootId: "another" };
    await board.startAgent();
    board.voter.connect();
    await bench.settled("once", "Failed");
    await bench.settled("faulty", "Failed");
    await eventually("the restart is reported", () => bench.restarts("again") === 1);
    const told = (name: string) =>
      (podStatusSchema.parse(board.voter.status(name)).conditions ?? [])
        .filter(({ reason }) => reason === "BoardRestarted")
        .map(({ type }) => type);
    expect(told("once")).toEqual(["DisruptionTarget"]);
    expect(told("faulty")).toEqual([]);
    expect(told("again")).toEqual(["bramble.io/BoardRestarts"]);
    expect(["again", "faulty"].map((name) => board.voter.status(name))).toMatchObject([
      { containerStatuses: [{ lastState: { terminated: { reason: "BoardRestarted" } } }] },
      { containerStatuses: [{ state: { terminated: { reason: "Error" } } }] },
    ]);
  });

  it("removes what the slice no longer names, but only once it knows its slice", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const { store } = board;
    await board.stopAgent();
    const forgetful = await TestBoard.make(engine, clock);
    try {
      await forgetful.startAgent();
      await passTime(clock, 600_000);
      expect(bench.running()).toHaveLength(2);
      forgetful.voter.put(nodeObject);
      forgetful.voter.connect();
      await eventually("nothing of the pod is left", () => engine.containers.length === 0);
    } finally {
      await forgetful.remove();
    }
    expect(store.writes).toBe(1);
  });

  /** All containers run on, and another pod starts afterwards. */
  async function loseEngineForAWhile(): Promise<void> {
    const before = bench.containers();
    engine.goDown();
    await bench.advanceUntil("the node is reported not ready", () => bench.readiness() === "False");
    engine.comeBack();
    await bench.advanceUntil("the node is ready again", () => bench.readiness() === "True");
    board.voter.put(podObject("late"));
    await bench.settled("late", "Running");
    expect(bench.containers()).toEqual(expect.arrayContaining(before));
  }

  it("waits for an engine that dies, and adopts what still runs", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await loseEngineForAWhile();
  });

  it("tries again when the engine drops a request while its events go on", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const start = vi.spyOn(engine, "start").mockRejectedValueOnce(new RuntimeUnavailableError("socket hang up"));
    board.voter.put(podObject("db"));
    await eventually("the request has failed", () => start.mock.calls.length > 0);
    await passTime(clock, 5_000);
    await bench.settled("db", "Running");
  });

  it("fails no probe because the engine does not answer", async () => {
    const probe = { exec: { command: ["true"] }, periodSeconds: 1, failureThreshold: 1 };
    const main = { name: "main", image: "busybox:test", livenessProbe: probe, readinessProbe: probe };
    board.voter.put(nodeObject, podObject("web", { containers: [main] }));
    await board.startAgent();
    board.voter.connect();
    await bench.advanceUntil("it is ready", () => bench.conditionsOf("web")["Ready"] === "True");
    await loseEngineForAWhile();
    expect(board.voter.eventReasons).not.toContain("Unhealthy");
  });
});
