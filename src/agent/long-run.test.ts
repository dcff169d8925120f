/** A small board with nobody near it, for 24 days. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { kernelDate, msBetween } from "#lib/dates.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { pauseImage } from "./pause-image/pause-name.ts";
import { label } from "./pod/observed-pod.ts";
import type { RuntimeContainer } from "./ports/runtime.ts";

const mebibyte = 1024 ** 2;
const minuteMs = 60_000;
const stepMs = 10 * minuteMs;
const days = 24;
const stepsADay = (24 * 60 * minuteMs) / stepMs;

const memoryBytes = 512 * mebibyte;
/** The system, the engine and bramble. */
const ownMemoryBytes = 230 * mebibyte;
const leakBytesAMinute = mebibyte / 4;
const diskBytes = 2048 * mebibyte;
const ownDiskBytes = 700 * mebibyte;
const imageBytes = 200 * mebibyte;
const logBytesAMinute = 1_000_000;
/** The engine keeps two files of 5 MB. */
const logBytesMax = 10_000_000;

/** A few seconds, unless the machine is busy. */
const testMsMax = 60_000;

let clock: VirtualClock;
let engine: SimulatedRuntime;
let board: TestBoard;

function uses({ labels, state, startedAtMs = kernelDate(0), finishedAtMs }: RuntimeContainer) {
  const name = labels[label.container];
  if (name === undefined) return { memoryBytes: mebibyte, diskBytes: 0 };
  const minutes = msBetween(startedAtMs, finishedAtMs ?? kernelDate(clock.nowMs())) / minuteMs;
  return {
    memoryBytes: state !== "running" ? 0 : 20 * mebibyte + (name === "leak" ? minutes * leakBytesAMinute : 0),
    diskBytes: Math.min(logBytesMax, minutes * logBytesAMinute),
  };
}

const freeMemory = () =>
  memoryBytes - ownMemoryBytes - engine.containers.reduce((sum, one) => sum + uses(one).memoryBytes, 0);

beforeEach(async () => {
  clock = new VirtualClock();
  engine = new SimulatedRuntime({
    clock,
    uses,
    disk: {
      sizeBytes: diskBytes,
      otherBytes: () => ownDiskBytes,
      imageBytes: (name) => (name === pauseImage ? 0 : imageBytes),
    },
  });
  board = await TestBoard.make(engine, clock);
  const processes = { total: 4_000, free: 3_800 };
  board.options = {
    boardCapacity: async () => ({ memory: { total: memoryBytes, free: freeMemory() }, processes }),
    dataSpace: () => engine.imageSpace(),
  };
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
});
afterEach(() => board.remove());

/** Lets time pass until `holds`, as the board waits for several things. */
async function until(what: string, holds: () => boolean, stepMs = 100): Promise<void> {
  for (let tries = 0; tries < 5_000; tries += 1) {
    if (holds()) return;
    await passTime(clock, stepMs);
  }
  throw new Error(`not in time: ${what}`);
}

async function run(name: string, container: string, image: string, spec: object = {}): Promise<void> {
  board.voter.put(podObject(name, { containers: [{ name: container, image, ...spec }] }));
  await until(`${name} runs`, () => board.voter.status(name)?.["phase"] === "Running");
}

async function end(name: string): Promise<void> {
  const deletion = { deletionTimestamp: new Date(clock.nowMs()).toISOString(), deletionGracePeriodSeconds: 1 };
  board.voter.put(podObject(name, {}, deletion));
  await until(`${name} is gone`, () => board.voter.isGone(`uid-${name}`));
  board.voter.remove(`Pod default/${name}`);
}

it(
  "is never full, keeps its own services, and explains each eviction",
  async () => {
    const requests = { memory: "32Mi" };
    await run("keeper", "keeper", "farm/keeper:1", { resources: { requests, limits: requests } });
    const keeper = engine.containers.find(({ labels }) => labels[label.container] === "keeper")?.id;
    await run("leak-0", "leak", "farm/leak:1");
    let leaks = 0;
    for (let day = 1; day <= days; day += 1) {
      await run(`web-${day}`, "web", `farm/web:${day}`);
      if (day > 1) {
        await end(`web-${day - 1}`);
        expect(await engine.image(`farm/web:${day - 1}`), "a rollout may go back to it").toBeDefined();
      }
      for (let step = 0; step < stepsADay; step += 1) {
        await passTime(clock, stepMs);
        expect(freeMemory()).toBeGreaterThan(20 * mebibyte);
        expect((await engine.imageSpace()).freeBytes).toBeGreaterThan(50 * mebibyte);
        const status = board.voter.status(`leak-${leaks}`);
        if (status?.["phase"] !== "Failed") continue;
        expect(status).toMatchObject({
          reason: "Evicted",
          message: expect.stringMatching(
            /^The node was low on resource: memory\. Threshold quantity: 50Mi, available: \d+Mi\. Container leak was using \d+Mi, request is 0, has larger consumption of memory\. $/,
          ),
        });
        // Nothing new comes before the pressure is over.
        await until("the pressure is over", () => !isConditionTrue(conditions(), "MemoryPressure"), minuteMs);
        await end(`leak-${leaks}`);
        leaks += 1;
        await run(`leak-${leaks}`, "leak", "farm/leak:1");
      }
    }
    expect(leaks).toBeGreaterThan(days / 2);
    expect(board.voter.eventReasons).toContain("Evicted");
    expect(engine.containers.find(({ id }) => id === keeper)?.state).toBe("running");
    expect(board.voter.status(`web-${days}`)).toMatchObject({ phase: "Running" });
  },
  testMsMax,
);

const conditions = () => {
  const node = board.voter.nodes.at(-1);
  return node === undefined ? [] : nodeSchema.parse(node).status.conditions;
};
