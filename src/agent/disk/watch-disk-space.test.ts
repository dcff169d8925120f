import { beforeEach, describe, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { restingImages } from "#capabilities/images/contract/resting-images.ts";
import { kernelDate } from "#lib/dates.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { silentLogger } from "#lib/logger.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { pauseImage } from "../pause-image/pause-name.ts";
import { label } from "../pod/observed-pod.ts";
import type { StoredImage } from "../ports/runtime.ts";
import { diskSpacePart, findRemovableImages } from "./watch-disk-space.ts";

/** On the simulated engine each image takes a tenth of the disk. */
describe("a disk that images fill", () => {
  let clock: VirtualClock;
  let pressures: (string | undefined)[];
  beforeEach(() => {
    clock = new VirtualClock();
    clock.advance(3_600_000);
    pressures = [];
  });

  const look = async (images: readonly string[], needed: readonly string[] | undefined) => {
    const runtime = new SimulatedRuntime({ clock, images });
    const part = diskSpacePart({
      runtime,
      clock,
      log: silentLogger,
      dataSpace: undefined,
      neededImages: () => needed,
      isPressed: () => pressures.at(-1) !== undefined,
    });
    const outcome = await part.reconcile(undefined, new AbortController().signal);
    pressures.push(outcome?.faults?.[0]?.message);
    return (await runtime.images()).flatMap(({ names }) => names);
  };
  const old = Array.from({ length: 5 }, (_, index) => `old:${index}`);

  it("loses no image while there is room", async () => {
    expect(await look(old, [])).toEqual(old);
    expect(pressures).toEqual([undefined]);
  });

  it("loses those that no pod needs, and no more of them than it must", async () => {
    const kept = [pauseImage, "web:1", "away:1", "db:1"];
    expect(await look([...old, ...kept], ["web:1", "away:1", "db:1"])).toEqual([...old.slice(1), ...kept]);
    expect(pressures).toEqual([undefined]);
  });

  it("loses none that is needed, however full it is, and says so", async () => {
    expect(await look([...old, "web:1", "db:1", "a:1", "b:1"], [...old, "web:1", "db:1", "a:1", "b:1"])).toHaveLength(
      9,
    );
    expect(pressures).toEqual([expect.stringMatching(/no unused image is left/)]);
  });

  it("loses none before somebody has told which pods the board is to run", async () => {
    expect(await look([...old, "a:1", "b:1", "c:1", "d:1"], undefined)).toHaveLength(9);
  });
});

it.each([0, 2])("a full disk takes an ended pod's logs only after an hour (clock %d h behind)", async (hours) => {
  const clock = new VirtualClock();
  const megabytes = { sizeBytes: 1_000, otherBytes: () => 900, imageBytes: () => 0 };
  const engine = new SimulatedRuntime({ clock, images: ["busybox:test"], disk: megabytes });
  const board = await TestBoard.make(engine, new FleetClock(clock, clock.nowMs() + hours * 3_600_000));
  const job = podObject("job", { restartPolicy: "Never" });
  board.voter.put(nodeObject, job);
  await board.startAgent();
  board.voter.connect();
  await eventually("the pod runs", () => board.voter.status("job")?.["phase"] === "Running");
  const container = () => engine.containers.find(({ labels }) => labels[label.container] !== undefined);
  engine.exit(container()?.id ?? "", 0);
  await eventually("the pod has ended", () => board.voter.status("job")?.["phase"] === "Succeeded");
  board.voter.put({ ...job, status: board.voter.status("job") });
  const pass = (minutes: number) => passTime(clock, minutes * 60_000, 60_000);
  await pass(55);
  expect(container()).toBeDefined();
  await eventually("the container is gone", async () => {
    await pass(1);
    return container() === undefined;
  });
  await board.remove();
});

it("an engine that records no origins loses what the agent has pulled, also after a restart, and nothing else", async () => {
  const clock = new VirtualClock();
  let otherBytes = 0;
  const disk = { sizeBytes: 1_000, otherBytes: () => otherBytes, imageBytes: () => 1 };
  const engine = new SimulatedRuntime({ clock, images: ["loaded:1"], disk, recordsOrigins: false });
  const board = await TestBoard.make(engine, clock);
  board.voter.put(nodeObject, podObject("web"));
  await board.startAgent();
  board.voter.connect();
  await eventually("the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  board.voter.remove("Pod default/web");
  await eventually("the pod is gone", () => engine.containers.length === 0);
  await board.stopAgent();
  clock.advance(3_600_000);
  otherBytes = 900;
  await board.startAgent();
  await eventually("the pulled image is gone", async () => (await engine.image("busybox:test")) === undefined);
  await board.remove();
  expect(await engine.image("loaded:1")).toBeDefined();
});

it.each([
  { story: "goes after a newer one that no workload names", otherBytes: 720, kept: ["report:1"] },
  { story: "stays on a disk that something else has filled", otherBytes: 860, kept: ["report:1"] },
  { story: "goes if that ends the shortage", otherBytes: 790, kept: [] },
  { story: "goes from a disk that is almost full", otherBytes: 900, kept: [] },
  { story: "stays if only a digest names it", otherBytes: 860, kept: [`report@sha256:${"0".repeat(64)}`] },
])("the image of a CronJob $story", async ({ otherBytes, kept }) => {
  const clock = new VirtualClock();
  const imageBytes = (name: string) => (name === pauseImage ? 0 : 70);
  const disk = { sizeBytes: 1_000, otherBytes: () => otherBytes, imageBytes };
  const engine = new SimulatedRuntime({ clock, images: [kept[0] ?? "report:1", "other:1"], disk });
  clock.advance(3_600_000);
  const board = await TestBoard.make(engine, clock);
  const annotations = restingImages.entry(["report:1"]);
  board.voter.put({ ...nodeObject, metadata: { ...nodeObject.metadata, annotations } });
  await board.startAgent();
  board.voter.connect();
  await eventually("the other image is gone", async () => {
    await passTime(clock, 60_000, 60_000);
    return (await engine.image("other:1")) === undefined;
  });
  await board.remove();
  const names = (await engine.images()).flatMap((image) => image.names);
  expect(names.filter((name) => name !== pauseImage)).toEqual(kept);
});

describe("images that can go", () => {
  const nowMs = 10_000_000;
  const image = (id: string, change: Partial<StoredImage> = {}): StoredImage => ({
    id,
    names: [`${id}:1`],
    sizeBytes: 1,
    isUsed: false,
    isFromRegistry: true,
    taggedAtMs: kernelDate(1),
    ...change,
  });

  it("are unused, can be pulled again or have no name, and were not fetched this minute; oldest first", () => {
    const stored = [
      image("newer", { taggedAtMs: kernelDate(2) }),
      image("older"),
      image("stopped", { isUsed: true }),
      image("needed"),
      image("built here", { isFromRegistry: false }),
      image("built over", { isFromRegistry: false, names: [], taggedAtMs: kernelDate(0) }),
      image("just pulled", { taggedAtMs: kernelDate(nowMs - 60_000) }),
    ];
    const found = findRemovableImages(stored, new Set(["needed"]), kernelDate(nowMs)).older.map(({ id }) => id);
    expect(found).toEqual(["built over", "older", "newer"]);
  });

  it("end with those that a rollout may go back to", () => {
    const stored = [
      "shop:3",
      "shop:1",
      "shop:2",
      "old:1",
      "registry.home:5000/tool:1",
      "registry.home:5000/tool:2",
    ].map((name, index) =>
      image(name, { names: [name], taggedAtMs: kernelDate(index), isUsed: /shop:3|tool:2/.test(name) }),
    );
    const { older, previous } = findRemovableImages(stored, new Set(), kernelDate(nowMs));
    expect(older.map(({ id }) => id)).toEqual(["shop:1", "old:1"]);
    expect(previous.map(({ id }) => id)).toEqual(["shop:2", "registry.home:5000/tool:1"]);
  });
});
