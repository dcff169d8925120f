/** How an agent ends pods: when they are deleted, and before the board or the engine stops. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import type { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "./pod/observed-pod.ts";
import type { ContainerChange } from "./ports/runtime.ts";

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

  it("deletes gracefully: containers, network and files, then the word that it is gone", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const deletionTimestamp = "2026-01-01T00:00:00Z";
    board.voter.put(podObject("web", {}, { deletionTimestamp, deletionGracePeriodSeconds: 1 }));
    await eventually("the pod is gone", () => board.voter.isGone("uid-web"));
    expect(engine.containers).toEqual([]);
    expect(board.network.attached.size).toBe(0);
  });

  it("reports one status for a deleted pod: how its containers have ended", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const earlier = board.voter.items.length;
    board.voter.put(podObject("web", {}, { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 1 }));
    await eventually("the pod is gone", () => board.voter.isGone("uid-web"));
    expect(board.voter.items.slice(earlier).filter(({ type }) => type === "podStatus")).toMatchObject([
      { status: { phase: "Running", containerStatuses: [{ ready: false, state: { terminated: { exitCode: 143 } } }] } },
    ]);
  });

  it("also deletes a container that was created unseen, and never started", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const app = engine.containers.find(({ labels }) => labels[label.role] === "app");
    await engine.create({ ...engine.specOf(app?.id ?? ""), name: "unseen" });
    board.voter.put(podObject("web", {}, { deletionTimestamp: "2026-01-01T00:00:00Z", deletionGracePeriodSeconds: 1 }));
    await eventually("the pod is gone", () => board.voter.isGone("uid-web"));
    expect(engine.containers).toEqual([]);
  });

  /** Names and exit codes of a pod's containers in the order of their ends, once it is deleted and `graceMs` are over. */
  async function endsOf(spec: object, graceMs: number): Promise<string[]> {
    board.voter.put(nodeObject, podObject("web", spec));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const ends: string[] = [];
    const note = ({ id, labels }: ContainerChange) => {
      const ended = engine.containers.find((one) => one.id === id && one.state === "exited");
      if (ended !== undefined) ends.push(`${labels[label.container]} ${ended.exitCode}`);
    };
    void engine.events(label.container, () => {}, note, new AbortController().signal);
    board.voter.put(podObject("web", spec, { deletionTimestamp: "2026-01-01T00:00:00Z" }));
    await eventually("it is being deleted", () => board.recordedReasons.includes("Killing"));
    await passTime(clock, graceMs);
    await eventually("the pod is gone", () => board.voter.isGone("uid-web"));
    return ends;
  }

  const sleepy = (seconds: number) => ({ lifecycle: { preStop: { sleep: { seconds } } } });

  it("ends sidecars after what they serve, the last one first", async () => {
    const initContainers = ["first", "second"].map((name) => ({ name, image, restartPolicy: "Always" }));
    const containers = [
      { name: "main", image },
      { name: "slow", image, ...sleepy(20) },
    ];
    const ends = await endsOf({ terminationGracePeriodSeconds: 30, initContainers, containers }, 20_000);
    expect(ends).toEqual(["main 143", "slow 143", "second 143", "first 143"]);
  });

  it("lets a container end by itself even when its hook took all the time", async () => {
    const containers = [{ name: "main", image, ...sleepy(30) }];
    expect(await endsOf({ terminationGracePeriodSeconds: 30, containers }, 30_000)).toEqual(["main 143"]);
  });

  describe("whose container has a hook for its start", () => {
    const begin = async (postStart: object) => {
      const containers = [{ name: "main", image, lifecycle: { postStart } }];
      board.voter.put(nodeObject, podObject("web", { containers }));
      await board.startAgent();
      board.voter.connect();
    };
    const isCreated = () => eventually("it runs", () => board.recordedReasons.includes("Created"));

    it("waits for a command for as long as it runs", async () => {
      await begin({ exec: { command: ["slow"] } });
      await isCreated();
      await passTime(clock, 3_600_000);
      expect(bench.running()).toHaveLength(2);
      bench.commands.slow.resolve({ exitCode: 0, output: "" });
      await bench.settled("web", "Running");
    });

    it("sleeps for as long as it is told", async () => {
      await begin({ sleep: { seconds: 200 } });
      await isCreated();
      await passTime(clock, 199_000);
      expect(board.recordedReasons).not.toContain("Started");
      await passTime(clock, 1_000);
      await bench.settled("web", "Running");
    });

    it("waits no longer once the pod is deleted, and says nothing of a failure", async () => {
      await begin({ exec: { command: ["slow"] } });
      await isCreated();
      board.voter.put(podObject("web", {}, { deletionTimestamp: "2026-01-01T00:00:00Z" }));
      await eventually("the pod is gone", () => board.voter.isGone("uid-web"));
      expect(board.voter.eventReasons).toEqual(["Pulled", "Created", "Killing"]);
    });

    it("leaves the container alone when the agent stops meanwhile", async () => {
      await begin({ exec: { command: ["slow"] } });
      await isCreated();
      await board.stopAgent();
      expect(bench.running()).toHaveLength(2);
      await board.startAgent();
      board.voter.connect();
      await bench.settled("web", "Running");
      expect(board.recordedReasons).toEqual(["Pulled", "Created"]);
    });

    it("ends the container when the command fails", async () => {
      await begin({ exec: { command: ["slow"] } });
      bench.commands.slow.resolve({ exitCode: 3, output: "no such table" });
      await eventually("it says so", () => board.voter.eventReasons.includes("FailedPostStartHook"));
    });

    it("is content with any answer over HTTP", async () => {
      const server = createServer((_, response) => response.writeHead(500).end()).listen(0, "127.0.0.1");
      await once(server, "listening");
      const { port } = server.address() as AddressInfo;
      await begin({ httpGet: { host: "127.0.0.1", port, path: "/started" } });
      await bench.settled("web", "Running");
      server.close();
    });
  });

  it.each([
    ["is killed", "Always", "main"],
    ["ends in peace when it is asked to", "Never", "polite"],
  ])(
    "fails a pod that is active for longer than it may be, though its container %s",
    async (_, restartPolicy, name) => {
      const containers = [{ name, image }];
      board.voter.put(nodeObject, podObject("web", { activeDeadlineSeconds: 4, restartPolicy, containers }));
      await board.startAgent();
      board.voter.connect();
      await bench.settled("web", "Running");
      await passTime(clock, 4_000);
      await bench.settled("web", "Failed");
      expect(board.voter.status("web")).toMatchObject({
        reason: "DeadlineExceeded",
        message: "Pod was active on the node longer than the specified deadline",
      });
      expect(board.voter.eventReasons).toContain("DeadlineExceeded");
      await eventually("its sandbox is gone", () => bench.running().length === 0);
    },
  );

  it("names the changed values, and no deadline, when it stops a pod for them", async () => {
    const pod = podObject("web", { activeDeadlineSeconds: 4, containers: [{ name: "main", image }] });
    const annotations = { "bramble.io/values-restarting": "true" };
    board.voter.put(nodeObject, { ...pod, metadata: { ...pod.metadata, annotations } });
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await passTime(clock, 4_000);
    await bench.settled("web", "Failed");
    expect(board.voter.status("web")).toMatchObject({
      reason: "ValuesChanged",
      message: "The pod was stopped, because its values have changed",
    });
    expect(board.recordedReasons).not.toContain("DeadlineExceeded");
  });

  it("ends its pods in order when the board shuts down, and starts them again with it", async () => {
    const preStop = { exec: { command: ["goodbye"] } };
    board.voter.put(
      nodeObject,
      podObject("web", {
        initContainers: [{ name: "relay", image, restartPolicy: "Always" }],
        containers: [{ name: "main", image, lifecycle: { preStop } }],
      }),
    );
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const ended: string[] = [];
    const stop = engine.stop.bind(engine);
    engine.stop = async (id, graceSeconds) => {
      ended.push(engine.specOf(id).labels[label.container] ?? "");
      await stop(id, graceSeconds);
    };
    await board.shutDownPods();
    // The last one is the sandbox.
    expect(ended).toEqual(["main", "relay", ""]);
    expect(bench.running()).toEqual([]);
    await board.stopAgent();
    engine.losePower();
    engine.comeBack();
    board.facts = { ...board.facts, bootId: "next" };
    await board.startAgent();
    await eventually("both run again", () => bench.running().length === 3);
  });

  describe("before its engine stops", () => {
    const pods = () => {
      const preStop = { exec: { command: ["goodbye"] } };
      return [
        podObject("web", {
          initContainers: [{ name: "relay", image, restartPolicy: "Always" }],
          containers: [{ name: "main", image, lifecycle: { preStop } }],
        }),
        podObject("work", { restartPolicy: "Never" }),
      ];
    };
    const readiness = (name: string) => {
      const conditions: readonly PodCondition[] = Object(board.voter.status(name))?.conditions ?? [];
      return conditions.find(({ type }) => type === "Ready")?.status;
    };
    const roles = () => bench.running().map(({ labels }) => labels[label.role]);

    beforeEach(async () => {
      board.voter.put(nodeObject, ...pods());
      await board.startAgent();
      board.voter.connect();
      await bench.settled("web", "Running");
      await bench.settled("work", "Running");
    });

    it("ends its pods in order, and starts them again when the engine is back", async () => {
      const ended: string[] = [];
      const stop = engine.stop.bind(engine);
      engine.stop = async (id, graceSeconds) => {
        ended.push(engine.specOf(id).labels[label.container] ?? "");
        await stop(id, graceSeconds);
      };
      await board.endPodsBeforeEngine();
      expect(ended.filter((name) => name !== "")).toEqual(["main", "main", "relay"]);
      await eventually("clients hear of it", () => readiness("web") === "False");
      board.voter.put(podObject("late"));
      await passTime(clock, 10_000);
      expect(roles()).toEqual(["sandbox", "sandbox"]);

      engine.losePower();
      engine.comeBack();
      await bench.advanceUntil("the engine is found again", () => board.voter.status("late")?.["phase"] === "Running");
      await eventually("it runs again", () => readiness("web") === "True");
      // A Job does not count this as a failure of its pod.
      expect(board.voter.status("work")).toMatchObject({
        phase: "Failed",
        conditions: expect.arrayContaining([expect.objectContaining({ type: "DisruptionTarget", status: "True" })]),
      });
    });

    it("lets the engine wait for them, however often it is asked", async () => {
      const begun = Promise.withResolvers<void>();
      const held = Promise.withResolvers<void>();
      const stop = engine.stop.bind(engine);
      engine.stop = async (id, graceSeconds) => {
        begun.resolve();
        await held.promise;
        await stop(id, graceSeconds);
      };
      const first = board.endPodsBeforeEngine();
      let runningAtEnd: unknown[] | undefined;
      const second = board.endPodsBeforeEngine().then(() => {
        runningAtEnd = roles();
      });
      await begun.promise;
      expect(runningAtEnd).toBeUndefined();
      held.resolve();
      await Promise.all([first, second]);
      expect(runningAtEnd).toEqual(["sandbox", "sandbox"]);
    });

    it("starts them again if the engine does not stop", async () => {
      await board.endPodsBeforeEngine();
      await eventually("they have ended", () => readiness("web") === "False");
      await passTime(clock, 30_000);
      await eventually("it runs again", () => readiness("web") === "True");
    });

    it("leaves them alone if they run on without the engine", async () => {
      engine.keepsContainers = async () => true;
      const before = bench.containers();
      await board.endPodsBeforeEngine();
      expect(bench.containers()).toEqual(before);
    });

    it("does not hold up an engine that has crashed, and answers only once it is started again", async () => {
      engine.keepsContainers = () => new Promise(() => {});
      const before = bench.containers();
      const ending = board.endPodsBeforeEngine();
      await passTime(clock, 5_000);
      await ending;
      expect(bench.containers()).toEqual(before);
    });
  });

  it("lets a pod of an old name's heir wait until the old one has ended", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    board.voter.put(podObject("web", {}, { uid: "uid-heir" }));
    await eventually("the heir runs", () =>
      board.voter.items.some(
        (item) => item.type === "podStatus" && item.uid === "uid-heir" && item.status["phase"] === "Running",
      ),
    );
    expect(new Set(engine.containers.map(({ labels }) => labels[label.uid]))).toEqual(new Set(["uid-heir"]));
  });
});
