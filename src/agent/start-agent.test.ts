import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { PodCondition } from "#api/kinds/pod-status.ts";
import type { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject, type TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { pauseImage } from "./pause-image/pause-name.ts";
import { label } from "./pod/observed-pod.ts";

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

  it("runs a pod of its slice in a sandbox with an address, and says so", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    expect(board.network.attached).toEqual(new Map([["uid-web", "10.42.1.2"]]));
    expect(bench.running().map(({ labels }) => labels[label.role])).toEqual(["sandbox", "app"]);
    expect(board.voter.status("web")).toMatchObject({
      podIP: "10.42.1.2",
      hostIP: "10.99.0.1",
      containerStatuses: [{ name: "main", ready: true, started: true, restartCount: 0, state: { running: {} } }],
    });
    expect(board.voter.eventReasons).toEqual(["Pulled", "Created", "Started"]);
    expect(board.voter.nodes[0]).toMatchObject({
      metadata: {
        name: "b1",
        labels: { "kubernetes.io/arch": "amd64", "bramble.io/board-model": "raspberry-pi-4-model-b-rev-1.4" },
        annotations: { "bramble.io/wireguard-public-key": "key" },
      },
      status: { capacity: { cpu: "4", memory: "1048576Ki" }, nodeInfo: { containerRuntimeVersion: "simulated://1" } },
    });
  });

  it("reports which generation of the pod a status and its conditions are about", async () => {
    const generations = () => {
      const { observedGeneration, conditions = [] } = Object(board.voter.status("web"));
      return [observedGeneration, ...conditions.map((condition: PodCondition) => condition.observedGeneration)];
    };
    board.voter.put(nodeObject, podObject("web", {}, { generation: 1 }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    expect(generations()).toEqual([1, 1, 1, 1, 1, 1]);
    board.voter.put(podObject("web", { tolerations: [{ operator: "Exists" }] }, { generation: 2 }));
    await eventually("it has seen the change", () => generations()[0] === 2);
    expect(new Set(generations().slice(2))).toEqual(new Set([2]));
  });

  it("reports a new image only when the old container has ended", async () => {
    board.voter.put(nodeObject, podObject("web", {}, { generation: 1 }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const reportedBefore = board.voter.items.length;
    board.voter.put(podObject("web", { containers: [{ name: "main", image: "busybox:next" }] }, { generation: 2 }));
    await eventually("it has seen the change", () => Object(board.voter.status("web")).observedGeneration === 2);
    expect(board.voter.items.slice(reportedBefore).find(({ type }) => type === "podStatus")).toMatchObject({
      status: { observedGeneration: 2, containerStatuses: [{ ready: false }] },
    });
  });

  it("leads ports of the board to a pod and its sidecars, and says which it keeps for itself", async () => {
    const ports = [
      { containerPort: 80, hostPort: 8080, protocol: "TCP" },
      { containerPort: 22, hostPort: 22, protocol: "TCP", hostIP: "10.99.0.1" },
      { containerPort: 81, protocol: "TCP" },
    ];
    const sidecar = { name: "relay", image: "busybox:test", restartPolicy: "Always" };
    const initContainers = [
      { ...sidecar, ports: [{ containerPort: 53, hostPort: 53, protocol: "UDP", hostIP: "" }] },
      { name: "setup", image: "busybox:test", command: ["true"], ports: [{ containerPort: 9, hostPort: 9 }] },
    ];
    const containers = [{ name: "main", image: "busybox:test", ports }];
    board.voter.put(nodeObject, podObject("web", { initContainers, containers }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    expect(board.network.hostPorts.get("uid-web")).toEqual([
      { protocol: "UDP", port: 53, address: undefined, podPort: 53 },
      { protocol: "TCP", port: 8080, address: undefined, podPort: 80 },
      { protocol: "TCP", port: 22, address: "10.99.0.1", podPort: 22 },
    ]);
    await eventually("the kept port is told", () => board.voter.eventReasons.includes("HostPortNotLed"));
  });

  it("is silent and writes nothing while nothing changes", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await eventually("all is said", () => board.voter.eventReasons.includes("Started"));
    const { items, sent } = board.voter;
    await passTime(clock, 2_000);
    await eventually("the images are reported", () => JSON.stringify(items).includes('"images"'));
    const before = [items.length, sent.length, board.store.writes];
    await passTime(clock, 30 * 60_000, 60_000);
    expect([items.length, sent.length, board.store.writes]).toEqual(before);
  });

  it("says PodInitializing only of pods that have init containers", async () => {
    const volumes = [{ name: "v", configMap: { name: "not-there" } }];
    const initContainers = [{ name: "first", image }];
    board.voter.put(nodeObject, podObject("plain", { volumes }), podObject("init", { volumes, initContainers }));
    await board.startAgent();
    board.voter.connect();
    await eventually("both wait", () => bench.statusOf("plain") !== undefined && bench.statusOf("init") !== undefined);
    const reason = (name: string) => bench.statusOf(name)?.containerStatuses?.[0]?.state.waiting?.reason;
    expect([reason("plain"), reason("init")]).toEqual(["ContainerCreating", "PodInitializing"]);
    expect([bench.conditionsOf("plain")["Initialized"], bench.conditionsOf("init")["Initialized"]]).toEqual([
      "True",
      "False",
    ]);
    const message = 'MountVolume.SetUp failed for volume "v" : configmap "not-there" not found';
    await eventually(
      "the reason names the volume",
      () => bench.statusOf("plain")?.containerStatuses?.[0]?.state.waiting?.message === message,
    );
  });

  it("reports a claim without a volume only if that lasts, because each new one begins so", async () => {
    const claim = { name: "data", namespace: "default", resourceVersion: "1" };
    const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "data" } }];
    board.voter.put(nodeObject, podObject("web", { volumes }));
    board.voter.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: claim, spec: {} });
    await board.startAgent();
    board.voter.connect();
    await eventually("it waits", () =>
      JSON.stringify(bench.statusOf("web") ?? "").includes('is not bound yet","unboundClaim"'),
    );
    expect(board.voter.eventReasons).not.toContain("FailedMount");
    await bench.advanceUntil("an event says so", () => board.voter.eventReasons.includes("FailedMount"));
  });

  it("leaves a pod uninitialized whose init container has failed for good", async () => {
    const initContainers = [{ name: "fails", image }];
    board.voter.put(nodeObject, podObject("web", { restartPolicy: "Never", initContainers }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Failed");
    const initialized = bench.statusOf("web")?.conditions?.find(({ type }) => type === "Initialized");
    expect(initialized).toMatchObject({
      status: "False",
      reason: "ContainersNotInitialized",
      message: "containers with incomplete status: [fails]",
    });
  });

  it("is Ready from the moment that its probe succeeds", async () => {
    bench.commands.isWell = false;
    const readinessProbe = { exec: { command: ["true"] }, periodSeconds: 1 };
    board.voter.put(nodeObject, podObject("web", { containers: [{ name: "main", image, readinessProbe }] }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await passTime(clock, 30_000, 1_000);
    bench.commands.isWell = true;
    await passTime(clock, 1_000);
    await eventually("it is ready", () => bench.conditionsOf("web")["Ready"] === "True");
    const ready = bench.statusOf("web")?.conditions?.find(({ type }) => type === "Ready");
    expect(Date.parse(ready?.lastTransitionTime ?? "")).toBeGreaterThan(clock.nowMs() - 3_000);
  });

  it("tells other parts whether a pod is Ready now, whatever its status in the slice", async () => {
    const readinessProbe = { exec: { command: ["true"] }, periodSeconds: 1, failureThreshold: 1 };
    board.voter.put(nodeObject, podObject("web", { containers: [{ name: "main", image, readinessProbe }] }));
    await board.startAgent();
    expect(board.agent.isPodReady("uid-web")).toBe(false);
    board.voter.connect();
    await bench.settled("web", "Running");
    for (const isWell of [true, false]) {
      bench.commands.isWell = isWell;
      await bench.advanceUntil(`its readiness is ${isWell}`, () => board.agent.isPodReady("uid-web") === isWell);
    }
  });

  it("is Ready only with the conditions that its readiness gates name", async () => {
    const ready = () => {
      const conditions: readonly PodCondition[] = Object(board.voter.status("web"))?.conditions ?? [];
      const { status, reason } = conditions.find(({ type }) => type === "Ready") ?? {};
      return [status, reason];
    };
    const gate = { type: "example.com/in-rotation", status: "True" };
    const web = podObject("web", { readinessGates: [{ conditionType: gate.type }] });
    board.voter.put(nodeObject, web);
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    await eventually("it waits for the condition", () => ready()[1] === "ReadinessGatesNotReady");
    board.voter.put({ ...web, status: { conditions: [gate] } });
    await eventually("it is ready", () => ready()[0] === "True");
  });

  it("runs other pods while one names a seccomp profile that the board lacks", async () => {
    const securityContext = { seccompProfile: { type: "Localhost", localhostProfile: "missing.json" } };
    board.voter.put(nodeObject, podObject("strict", { securityContext }), podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const waiting = () => Object(board.voter.status("strict"))?.containerStatuses?.[0]?.state.waiting;
    await eventually("the reason is reported", () => waiting()?.reason === "CreateContainerConfigError");
    expect(waiting().message).toMatch(/cannot load the seccomp profile .*seccomp\/missing\.json on this board/);
  });

  it("runs a container that somebody adds to look into a pod, once, among the processes of its target", async () => {
    const debug = { name: "debug", image: "busybox:test", command: ["sh"], targetContainerName: "main" };
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    board.voter.put(podObject("web", { ephemeralContainers: [debug] }, { resourceVersion: "2" }));
    const state = () => bench.statusOf("web")?.ephemeralContainerStatuses?.[0]?.state;
    await eventually("it runs", () => state()?.running !== undefined);
    const idOf = (name: string) => bench.running().find(({ labels }) => labels[label.container] === name)?.id ?? "";
    expect(engine.specOf(idOf("debug")).pid).toEqual({ sandbox: idOf("main") });
    engine.exit(idOf("debug"), 1);
    await eventually("it has ended", () => state()?.terminated?.exitCode === 1);
    const another = { ...debug, name: "another" };
    board.voter.put(podObject("web", { ephemeralContainers: [debug, another] }, { resourceVersion: "3" }));
    await eventually("another runs", () => idOf("another") !== "");
    expect(bench.running().map(({ labels }) => labels[label.container])).toEqual([undefined, "main", "another"]);
  });

  it("tells running pods of another resolver, in the very file that they have", async () => {
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("web", "Running");
    const path = join(board.dataDir, "pods/uid-web/resolv.conf");
    const { ino } = await stat(path);
    board.setNameResolution({ clusterDns: undefined, boardResolvConf: "nameserver 192.0.2.1\n" });
    const text = () => readFile(path, "utf8");
    await eventually("the file is rewritten", async () => (await text()) === "nameserver 192.0.2.1\n");
    expect((await stat(path)).ino).toBe(ino);
  });

  it("makes the sandbox image anew when somebody has removed what no container used", async () => {
    board.voter.put(nodeObject);
    await board.startAgent();
    board.voter.connect();
    await eventually("the engine is adopted", () => board.voter.nodes.length > 0);
    engine.loseImage(pauseImage);
    board.voter.put(podObject("web"));
    await bench.settled("web", "Running");
  });

  it("restarts a failing container at once, then after 10 s, 20 s, and says CrashLoopBackOff", async () => {
    board.voter.put(nodeObject, podObject("sad", { containers: [{ name: "fails", image: "busybox:test" }] }));
    await board.startAgent();
    board.voter.connect();
    const waiting = () => board.voter.status("sad")?.["containerStatuses"];
    await eventually("the first restart is over", () => bench.restarts("sad") === 1);
    await eventually("it waits", () => JSON.stringify(waiting()).includes("back-off 10s restarting"));
    await passTime(clock, 9_000);
    expect(bench.restarts("sad")).toBe(1);
    await passTime(clock, 1_500);
    await eventually("the second restart", () => bench.restarts("sad") === 2);
    await eventually("it waits longer", () => JSON.stringify(waiting()).includes("back-off 20s restarting"));
    expect(board.voter.status("sad")).toMatchObject({
      phase: "Running",
      containerStatuses: [
        { state: { waiting: { reason: "CrashLoopBackOff" } }, lastState: { terminated: { exitCode: 1 } } },
      ],
    });
    expect(engine.containers.filter(({ labels }) => labels[label.role] === "app")).toHaveLength(2);
    expect(board.voter.eventReasons).toContain("BackOff");
  });

  it("runs init containers in order, and ends a pod whose work is done", async () => {
    board.voter.put(
      nodeObject,
      podObject("job", {
        restartPolicy: "Never",
        initContainers: [
          { name: "first", image, command: ["true"] },
          { name: "second", image, command: ["true"] },
        ],
        containers: [{ name: "main", image, command: ["true"] }],
      }),
    );
    await board.startAgent();
    board.voter.connect();
    await bench.settled("job", "Succeeded");
    const order = engine.containers.map(({ labels }) => labels[label.container]);
    expect(order).toEqual(["first", "second", "main"]);
    expect(board.network.attached.size).toBe(0);
  });

  it("fails a pod whose program is missing, unless its policy restarts it", async () => {
    const containers = [{ name: "main", image: "busybox:test", command: ["missing"] }];
    board.voter.put(nodeObject, podObject("once", { restartPolicy: "Never", containers }));
    board.voter.put(podObject("again", { containers }));
    await board.startAgent();
    board.voter.connect();
    await bench.settled("once", "Failed");
    const message = "exec: executable file not found in $PATH";
    const terminated = { reason: "StartError", exitCode: 128, message };
    expect(board.voter.status("once")).toMatchObject({ containerStatuses: [{ state: { terminated } }] });
    await bench.advanceUntil("it is tried again", () =>
      JSON.stringify(board.voter.status("again")).includes('"restartCount":2'),
    );
    expect(board.voter.status("again")).toMatchObject({
      phase: "Running",
      containerStatuses: [{ state: { waiting: { reason: "RunContainerError", message } }, lastState: { terminated } }],
    });
  });
});
