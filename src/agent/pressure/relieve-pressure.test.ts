import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { passTime, passTimeUntil } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "../pod/observed-pod.ts";
import { pressurePart } from "./relieve-pressure.ts";

const mebibyte = 1024 ** 2;
const uses = () => ({ memoryBytes: 20 * mebibyte, diskBytes: 0 });
const checkMs = 10_000;
const calmMs = 300_000;

describe("a board that is short of memory", () => {
  let clock: VirtualClock;
  let engine: SimulatedRuntime;
  let board: TestBoard;
  let free = 200 * mebibyte;
  beforeEach(async () => {
    clock = new VirtualClock();
    free = 200 * mebibyte;
    engine = new SimulatedRuntime({ clock, images: ["busybox:test"], uses });
    board = await TestBoard.make(engine, clock);
    const processes = { total: 1_000, free: 900 };
    board.options = { boardCapacity: async () => ({ memory: { total: 512 * mebibyte, free }, processes }) };
    board.voter.put(nodeObject, podObject("web"));
    await board.startAgent();
    board.voter.connect();
    await eventually("the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  });
  afterEach(() => board.remove());

  const isRunning = () => engine.containers.some(({ state }) => state === "running");
  const run = (durationMs: number) => passTime(clock, durationMs, checkMs);

  it("evicts a pod, and says so until five minutes after", async () => {
    free = 40 * mebibyte;
    await passTime(clock, checkMs);
    await eventually("the pod has failed", () => board.voter.status("web")?.["phase"] === "Failed");
    expect(board.voter.status("web")).toMatchObject({ reason: "Evicted" });
    const pressure = () => /"MemoryPressure","status":"(\w+)"/.exec(JSON.stringify(board.voter.nodes.at(-1)))?.[1];
    expect(pressure()).toBe("True");
    free = 200 * mebibyte;
    await run(calmMs - 2 * checkMs);
    expect(pressure()).toBe("True");
    await passTimeUntil(clock, checkMs, "the pressure is over", () => pressure() === "False");
    expect(isRunning()).toBe(false);
  });

  it("starts the pod again afterwards if no voter can replace it", async () => {
    board.voter.disconnect();
    free = 40 * mebibyte;
    await passTime(clock, checkMs);
    await eventually("the pod has ended", () => !isRunning());
    free = 200 * mebibyte;
    await passTimeUntil(clock, checkMs, "the pod runs again", isRunning);
  });
});

it("a board whose disk a pod fills evicts that pod, and keeps nothing of it but its status", async () => {
  const clock = new VirtualClock();
  const written = (name = "") => (name === "greedy" ? 600 * mebibyte : mebibyte);
  const engine = new SimulatedRuntime({
    clock,
    images: ["busybox:test"],
    disk: { sizeBytes: 1000 * mebibyte, otherBytes: () => 380 * mebibyte, imageBytes: () => 0 },
    uses: ({ labels }) => ({ memoryBytes: mebibyte, diskBytes: written(labels[label.container]) }),
  });
  const board = await TestBoard.make(engine, clock);
  let reads = 0;
  const dataSpace = () => {
    reads += 1;
    return engine.imageSpace();
  };
  board.options = { dataSpace };
  const containers = [{ name: "greedy", image: "busybox:test" }];
  board.voter.put(nodeObject, podObject("modest"), podObject("greedy", { containers }));
  await board.startAgent();
  board.voter.connect();
  await eventually(
    "both have begun",
    () => board.voter.eventReasons.includes("Started") && engine.containers.length === 4,
  );
  await passTime(clock, checkMs);
  await eventually("the greedy one has failed", () => board.voter.status("greedy")?.["phase"] === "Failed");
  await eventually("its containers are gone", () => engine.containers.length === 2);
  expect(board.voter.status("greedy")).toMatchObject({
    reason: "Evicted",
    message: expect.stringMatching(
      /^The node was low on resource: ephemeral-storage\. .*Container greedy was using 600Mi/,
    ),
    containerStatuses: [{ name: "greedy", state: { terminated: {} } }],
  });
  // A look reads once or twice, and begins when the one before has ended.
  const readsMin = reads + 3;
  await passTimeUntil(clock, checkMs, "the board has looked again", () => reads >= readsMin);
  expect(board.voter.status("modest")).toMatchObject({ phase: "Running" });
  await board.remove();
});

it("a board whose card is full of other data keeps its pods, and does not count their files at every look", async () => {
  const clock = new VirtualClock();
  let otherBytes = 970 * mebibyte;
  const engine = new SimulatedRuntime({
    clock: new VirtualClock(),
    images: ["busybox:test"],
    disk: { sizeBytes: 1000 * mebibyte, otherBytes: () => otherBytes, imageBytes: () => 0 },
    uses: () => ({ memoryBytes: mebibyte, diskBytes: 6 * mebibyte }),
  });
  const pod = podResource.schema.parse(podObject("photos"));
  const labels = { [label.uid]: "uid-photos", [label.role]: "app", [label.container]: "main" };
  await engine.create({ ...plainContainer, name: "photos", image: "busybox:test", labels });
  let counts = 0;
  const evicted: string[] = [];
  const part = pressurePart({
    runtime: engine,
    ...partContext(clock),
    thresholds: defaultUpkeep.evictionHard,
    boardCapacity: undefined,
    dataSpace: () => engine.imageSpace(),
    volumesOf: async () => {
      counts += 1;
      return { bytes: 0, inodes: 0 };
    },
    freeDisk: async () => {},
    pods: () => new Map([["uid-photos", pod]]),
    evict: (uid) => evicted.push(uid),
    isPressed: () => false,
    onCalm: () => {},
  });
  const check = () => {
    clock.advance(checkMs);
    return part.reconcile(undefined, new AbortController().signal);
  };
  await check();
  const bothThresholds = 2;
  expect(counts).toBe(bothThresholds);
  for (let checks = 0; checks < 5; checks += 1) await check();
  expect(counts).toBe(bothThresholds);
  otherBytes += 8 * mebibyte;
  await check();
  expect(counts).toBe(2 * bothThresholds);
  expect(evicted).toEqual([]);
});

it("a board that counts the files of its pods can stop at once", async () => {
  const clock = new VirtualClock();
  const engine = new SimulatedRuntime({
    clock,
    images: ["busybox:test"],
    disk: { sizeBytes: 1000 * mebibyte, otherBytes: () => 970 * mebibyte, imageBytes: () => 0 },
    uses,
  });
  const board = await TestBoard.make(engine, clock);
  let isCounting = false;
  const directoryUse = () => {
    isCounting = true;
    return new Promise<never>(() => {});
  };
  board.options = { dataSpace: () => engine.imageSpace(), directoryUse };
  board.voter.put(nodeObject, podObject("web"));
  await board.startAgent();
  board.voter.connect();
  await eventually("the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  await passTimeUntil(clock, checkMs, "it counts", () => isCounting);
  await board.remove();
});
