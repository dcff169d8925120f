/**
 * Tunes V8's heap: large while the process is busy, small while it is idle.
 *
 * With `--optimize-for-size` V8 collects garbage as soon as the heap has grown a little. That keeps an idle board's memory
 * small, but costs a busy voter half of its CPU time. The flag can be changed while the process runs. The number of
 * collections shows whether the process is busy, so an idle process needs no timer for this.
 */
import { totalmem } from "node:os";
import { constants, PerformanceObserver } from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Clock } from "#lib/clock.ts";
import { useOptimizingCompilers, useQuickCompilers } from "./optimizing-compilers.ts";

/** The heap to tune; `v8Heap` is that of this process. */
export interface Heap {
  /** Lets the heap grow before it is collected. */
  loosen(): void;
  /**
   * Makes V8 collect garbage early from now on, and returns free memory to the system at once. With `dropsCode`, also
   * frees all compiled code; V8 compiles a function again when it is next called.
   */
  tighten(options: { readonly dropsCode: boolean }): void;
}

/** With this many full collections within `busyWindowMs`, the small heap slows the process down. */
const majorsMin = 3;
/**
 * This many minor collections within `busyWindowMs` show that an idle process has done some work, such as a checkpoint.
 * Its garbage would otherwise stay until the next work.
 */
const minorsMin = 3;
const busyWindowMs = 10_000;
/** The interval at which a large heap is checked. It shrinks after at most `quietCollectionsMax` collections in one. */
const quietWindowMs = 10_000;
const quietCollectionsMax = 3;
/** This many collections per interval count as busy. V8 also collects a few times when a process becomes idle. */
const busyCollectionsMin = 8;
/** After this many busy intervals, the load counts as `long`. Startup or an idle checkpoint takes at most two. */
const busyWindowsMin = 3;
/** This many collections per interval mean heavy work, more than any start causes. */
const heavyCollectionsMin = 100;

/** The kind of load. `long`: busy for longer than startup takes. `heavy`: very many garbage collections. */
export type Work = "long" | "heavy";

export class HeapTuner {
  readonly #heap: Heap;
  readonly #clock: Clock;
  #isLarge = false;
  #isStartOver = false;
  /** The times of the last full collections of the small heap. */
  #majorsAtMs: number[] = [];
  /** The times of the last collections of the young generation. */
  #minorsAtMs: number[] = [];
  /** Collections since the last check. */
  #collections = 0;
  #isBeingChecked = false;
  #cancelCheck = () => {};
  readonly #onWork: (work: Work) => void;

  constructor(heap: Heap, clock: Clock, onWork: (work: Work) => void = () => {}) {
    this.#heap = heap;
    this.#clock = clock;
    this.#onWork = onWork;
  }

  useLargeHeap(): void {
    if (this.#isLarge) return;
    this.#isLarge = true;
    this.#majorsAtMs = [];
    this.#heap.loosen();
    this.#checkLater();
  }

  /** Records a finished garbage collection: of the young generation (`minor`) or of the whole heap (`major`). */
  recordCollection(generation: "minor" | "major"): void {
    this.#collections += 1;
    if (this.#isBeingChecked && this.#collections === heavyCollectionsMin) this.#onWork("heavy");
    if (this.#isLarge) return;
    const nowMs = this.#clock.monotonicMs();
    const withNow = (timesMs: readonly number[]) => [...timesMs.filter((atMs) => nowMs - atMs < busyWindowMs), nowMs];
    if (generation === "major") {
      this.#majorsAtMs = withNow(this.#majorsAtMs);
      if (this.#majorsAtMs.length >= majorsMin) this.useLargeHeap();
    } else if (!this.#isBeingChecked) {
      this.#minorsAtMs = withNow(this.#minorsAtMs);
      if (this.#minorsAtMs.length >= minorsMin) this.#checkLater();
    }
  }

  stop(): void {
    this.#cancelCheck();
  }

  #checkLater(busyWindows = 0): void {
    if (busyWindows >= busyWindowsMin) this.#onWork("long");
    this.#collections = 0;
    this.#minorsAtMs = [];
    this.#isBeingChecked = true;
    this.#cancelCheck();
    this.#cancelCheck = this.#clock.after(quietWindowMs, () => {
      if (this.#collections > quietCollectionsMax) {
        this.#checkLater(this.#collections >= busyCollectionsMin ? busyWindows + 1 : 0);
        return;
      }
      this.#isLarge = false;
      this.#isBeingChecked = false;
      // Drop compiled code the first time, because much of it was only needed at startup.
      this.#heap.tighten({ dropsCode: !this.#isStartOver });
      this.#isStartOver = true;
    });
  }
}

/**
 * Smaller boards keep a small heap, because their pods need the memory. The limit lies between boards of 512 MB and of 1 GB,
 * since the graphics processor and the kernel take a part of either.
 */
export function hasRoomForLargeHeap(boardBytes: number): boolean {
  return boardBytes >= 750e6;
}

/** How far a large heap may grow beyond its live objects before it is collected. */
const largeHeapGrowthPercent = 40;

/** The V8 flags that free compiled code. Without the second, V8 keeps baseline-compiled functions and their bytecode. */
const codeFlags = ["stress-flush-code", "flush-baseline-code"];

function collectEarly(): void {
  setFlagsFromString("--heap-growing-percent=0");
  setFlagsFromString("--optimize-for-size");
}

/**
 * Makes V8 begin its next full collection, in steps, as soon as the heap grows a little. V8 sets the heap's limit only
 * at the end of a collection, so the large heap's limit would otherwise hold until garbage has filled it.
 */
function collectOnceSoon(): void {
  const observer = new PerformanceObserver((list) => {
    const kinds = list.getEntries().map((entry) => readEntryDetail(entry, "kind"));
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    observer.disconnect();
    setFlagsFromString("--incremental-marking-soft-trigger=0");
  });
  observer.observe({ entryTypes: ["gc"] });
  // In percent of the room that the last collection left below the limit; 0 leaves the choice to V8.
  setFlagsFromString("--incremental-marking-soft-trigger=1");
}

/** The heap of this process. While `mayBlock` is false, it shrinks only by V8's own collections, which run in steps. */
export function heapBlockingIf(mayBlock: () => boolean): Heap {
  let isLarge = false;
  return {
    loosen() {
      isLarge = hasRoomForLargeHeap(totalmem());
      v8Heap.loosen();
    },
    tighten(options) {
      const wasLarge = isLarge;
      isLarge = false;
      if (mayBlock()) return v8Heap.tighten(options);
      collectEarly();
      if (wasLarge) collectOnceSoon();
    },
  };
}

/** The heap of this process. */
export const v8Heap: Heap = {
  loosen() {
    if (!hasRoomForLargeHeap(totalmem())) return;
    setFlagsFromString(`--heap-growing-percent=${largeHeapGrowthPercent}`);
    setFlagsFromString("--no-optimize-for-size");
  },
  tighten({ dropsCode }) {
    collectEarly();
    if (dropsCode) for (const flag of codeFlags) setFlagsFromString(`--${flag}`);
    // V8 returns memory only when it collects, which an idle process does not do. This takes 60 ms and frees 90 MB.
    exposeGarbageCollector()({ type: "major", flavor: "last-resort" });
    for (const flag of codeFlags) setFlagsFromString(`--no-${flag}`);
  },
};

/** The buffer pool size. Below Node's 64 KiB, because one long-lived buffer keeps its whole pool in memory. */
const bufferPoolBytes = 8 * 1024;

/** Tunes this process's heap until stopped. Call `useLargeHeap` for the busy startup. */
export function tuneHeap(clock: Clock, heap: Heap = v8Heap): Pick<HeapTuner, "useLargeHeap" | "stop"> {
  Buffer.poolSize = bufferPoolBytes;
  const tuner = new HeapTuner(heap, clock, (work) =>
    work === "heavy" ? useOptimizingCompilers() : useQuickCompilers(),
  );
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const kind = readEntryDetail(entry, "kind");
      if (kind === constants.NODE_PERFORMANCE_GC_MINOR && isForcedCollection(entry)) continue;
      if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) tuner.recordCollection("major");
      else if (kind === constants.NODE_PERFORMANCE_GC_MINOR) tuner.recordCollection("minor");
    }
  });
  observer.observe({ entryTypes: ["gc"] });
  return {
    useLargeHeap: () => tuner.useLargeHeap(),
    stop() {
      observer.disconnect();
      tuner.stop();
    },
  };
}

/** Reads a field of a performance entry's `detail`, which Node's types do not declare. */
function readEntryDetail(entry: object, name: "kind" | "flags"): unknown {
  const detail: unknown = "detail" in entry ? entry.detail : undefined;
  return typeof detail === "object" && detail !== null ? Reflect.get(detail, name) : undefined;
}

function isForcedCollection(entry: object): boolean {
  return (Number(readEntryDetail(entry, "flags")) & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) !== 0;
}

/** Garbage is collected after this many bytes. Each socket read makes a new buffer, and V8 would wait for 32 MB. */
const unfreedBytesMax = 2 * 2 ** 20;

/** Returns a function that counts streamed bytes, and frees their buffers early with a minor collection (under 1 ms). */
export function bufferCollector(): (bytes: number) => void {
  // Created late: it changes a V8 flag, after which V8 rejects the code cache of Node's own modules.
  let collect: ReturnType<typeof exposeGarbageCollector> | undefined;
  let unfreed = 0;
  return (bytes) => {
    unfreed += bytes;
    if (unfreed < unfreedBytesMax) return;
    unfreed = 0;
    collect ??= exposeGarbageCollector();
    collect({ type: "minor" });
  };
}

function exposeGarbageCollector(): (options: object) => void {
  setFlagsFromString("--expose-gc");
  const gc: unknown = runInNewContext("gc");
  return (options) => typeof gc === "function" && gc(options);
}
