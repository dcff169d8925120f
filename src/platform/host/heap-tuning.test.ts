import { setImmediate as nextTurn } from "node:timers/promises";
import { GCProfiler } from "node:v8";
import { runInNewContext } from "node:vm";
import { beforeEach, describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { type Heap, HeapTuner, hasRoomForLargeHeap, heapBlockingIf, v8Heap } from "./heap-tuning.ts";

let clock: VirtualClock;
let taken: string[];
let tuner: HeapTuner;

beforeEach(() => {
  clock = new VirtualClock();
  taken = [];
  const heap: Heap = {
    loosen: () => taken.push("large"),
    tighten: ({ dropsCode }) => taken.push(dropsCode ? "tight, without code" : "tight"),
  };
  tuner = new HeapTuner(heap, clock);
});

const collections = (generation: "minor" | "major", count: number, everyMs: number) => {
  for (let at = 0; at < count; at += 1) {
    tuner.recordCollection(generation);
    clock.advance(everyMs);
  }
};

describe("a heap", () => {
  it.each([
    ["a Pi 3", 949_328, true],
    ["a Pi Zero 2 W", 426_068, false],
  ])("on %s, with a MemTotal of %i kB, may be large: %s", (_, kibibytes, mayBeLarge) => {
    expect(hasRoomForLargeHeap(kibibytes * 1_024)).toBe(mayBeLarge);
  });

  it("is tightened once there is nothing more to do, and then nobody looks at it", () => {
    tuner.useLargeHeap();
    collections("minor", 30, 1_000);
    expect(taken).toEqual(["large"]);
    clock.advance(20_000);
    expect(taken).toEqual(["large", "tight, without code"]);
    expect(clock.pending).toBe(0);
  });

  it("keeps the code of functions after the start", () => {
    for (let busy = 0; busy < 2; busy += 1) {
      tuner.useLargeHeap();
      clock.advance(20_000);
    }
    expect(taken).toEqual(["large", "tight, without code", "large", "tight"]);
  });

  it("is loosened by full collections that follow one another", () => {
    collections("major", 3, 3_000);
    expect(taken).toEqual(["large"]);
  });

  it("stays tight where they are rare, or young objects are all that is collected", () => {
    collections("major", 10, 6_000);
    collections("minor", 100, 10);
    expect(taken).toEqual([]);
  });

  it("is tightened again after some work that left garbage, and not before that work has ended", () => {
    collections("minor", 3, 5_001);
    expect(clock.pending).toBe(0);
    collections("minor", 40, 500);
    expect(taken).toEqual([]);
    clock.advance(20_000);
    expect(taken).toEqual(["tight, without code"]);
    expect(clock.pending).toBe(0);
  });

  it("tells of work that lasts longer than a start", () => {
    let busyCount = 0;
    tuner = new HeapTuner({ loosen() {}, tighten() {} }, clock, () => {
      busyCount += 1;
    });
    tuner.useLargeHeap();
    collections("minor", 25, 1_000);
    expect(busyCount).toBe(0);
    collections("minor", 10, 1_000);
    expect(busyCount).toBe(1);
  });

  it("does not tell of light work after a start", () => {
    let busyCount = 0;
    tuner = new HeapTuner({ loosen() {}, tighten() {} }, clock, () => {
      busyCount += 1;
    });
    tuner.useLargeHeap();
    collections("minor", 80, 100);
    collections("minor", 30, 2_000);
    expect(busyCount).toBe(0);
  });

  it("tells of heavy work at once", () => {
    const told: string[] = [];
    tuner = new HeapTuner({ loosen() {}, tighten() {} }, clock, (work) => told.push(work));
    tuner.useLargeHeap();
    collections("minor", 150, 10);
    expect(told).toEqual(["heavy"]);
  });

  it("is not looked at any more when its process stops", () => {
    tuner.useLargeHeap();
    tuner.stop();
    expect(clock.pending).toBe(0);
  });

  it("gives back what is free when it is tightened", { timeout: 30_000 }, () => {
    v8Heap.loosen();
    let held: unknown[] | undefined = Array.from({ length: 400_000 }, (_, at) => ({ at, text: `object ${at}` }));
    const full = process.memoryUsage().heapTotal;
    expect(held.length).toBe(400_000);
    held = undefined;
    v8Heap.tighten({ dropsCode: false });
    expect(process.memoryUsage().heapTotal).toBeLessThan(full - 10e6);
  });

  it("is not collected at once while its process must not block", { timeout: 30_000 }, () => {
    const countForced = (mayBlock: boolean) => {
      const profiler = new GCProfiler();
      profiler.start();
      heapBlockingIf(() => mayBlock).tighten({ dropsCode: false });
      return profiler.stop().statistics.filter(({ gcType }) => gcType === "MarkSweepCompact").length;
    };
    expect(countForced(true)).toBeGreaterThan(0);
    expect(countForced(false)).toBe(0);
  });

  it("is collected in steps after it was large, before garbage has filled it", { timeout: 30_000 }, async () => {
    const megabyte = () => new Array<number>(2 ** 17).fill(0);
    const held = Array.from({ length: 100 }, megabyte);
    v8Heap.tighten({ dropsCode: false });
    const collect: (options: object) => void = runInNewContext("gc");
    const heap = heapBlockingIf(() => false);
    /** Counts the collections that begin while 8 MB are added to a heap with room for over 40. */
    const countBegun = async (loosen: () => void) => {
      loosen();
      collect({ type: "major" });
      for (let turn = 0; turn < 3; turn += 1) await nextTurn();
      const profiler = new GCProfiler();
      profiler.start();
      heap.tighten({ dropsCode: false });
      for (let added = 0; added < 8; added += 1) {
        held.push(megabyte());
        collect({ type: "minor" });
        await nextTurn();
      }
      return profiler.stop().statistics.filter(({ gcType }) => gcType === "IncrementalMarking").length;
    };
    expect(await countBegun(heap.loosen)).toBeGreaterThan(0);
    // V8 by itself waits for the limit: so the early collection was asked for once, and not for good.
    expect(await countBegun(v8Heap.loosen)).toBe(0);
  });
});
