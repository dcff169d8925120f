/**
 * Finds the turns of the event loop that take long, and measures where their time went.
 *
 * An unreferenced immediate runs once in every turn, but never wakes the loop. So each turn is measured, without a timer.
 */
import { PerformanceObserver } from "node:perf_hooks";
import { WorkTimes } from "#lib/work-times.ts";
import { readKernelFile } from "./kernel-text.ts";

/** `disk` is any sleep in the kernel: for a page of the program, for swap, or for a synchronous read or write. */
export const blockCauses = ["code", "garbage", "processor", "disk"] as const;
export type BlockCause = (typeof blockCauses)[number];

export interface Block {
  readonly durationMs: number;
  /** The parts of the duration. */
  readonly spentMs: Readonly<Record<BlockCause, number>>;
  /** The work that used most of the turn, if that is known. */
  readonly work: string | undefined;
}

/** A turn of this length is a block: a quarter of an election timeout. */
const blockMsMin = 250;
/** The thread's times are read again after this much work, or this much time. Both limit the error of a block's parts. */
const rereadAfterActiveMs = 25;
const rereadAfterMs = 5_000;
/** Collections and signals are delivered in the turns after a block. */
const deliveryMs = 50;

interface ThreadTimes {
  readonly atMs: number;
  readonly activeMs: number;
  readonly runningMs: number;
  /** The time spent waiting for a processor; undefined if the kernel does not count it. */
  readonly queuedMs: number | undefined;
  readonly majorFaults: number;
}

interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

export class LoopWatch {
  readonly work = new WorkTimes(activeMs);
  readonly #handlers: ((block: Block) => void)[] = [];
  readonly #observer: PerformanceObserver;
  /** Blocks whose collections may still be delivered. */
  readonly #pending = new Set<Interval & { garbageMs: number }>();
  #turnBeganMs = activeMs();
  #before = readThreadTimes();
  #longestMs = 0;
  #mostRunningMs = 0;
  #wasBlocked = false;
  #immediate = this.#awaitTurnEnd();
  /** A process that was stopped by a signal has not been slow. */
  readonly #onContinued = () => this.#pending.clear();

  constructor() {
    this.#observer = new PerformanceObserver((list) => {
      for (const block of this.#pending) {
        for (const { startTime, duration } of list.getEntries()) {
          if (startTime >= block.startMs && startTime < block.endMs) block.garbageMs += duration;
        }
      }
    });
    this.#observer.observe({ entryTypes: ["gc"] });
    process.on("SIGCONT", this.#onContinued);
  }

  /** The longest turn so far, whether or not it was a block. */
  get longestMs(): number {
    return this.#longestMs;
  }

  /** The most processor time that the main thread has used in one turn, to within `rereadAfterActiveMs`. */
  get mostRunningMs(): number {
    return this.#mostRunningMs;
  }

  get wasBlocked(): boolean {
    return this.#wasBlocked;
  }

  /** `handler` is called shortly after each block. */
  onBlock(handler: (block: Block) => void): void {
    this.#handlers.push(handler);
  }

  stop(): void {
    clearImmediate(this.#immediate);
    this.#observer.disconnect();
    this.#pending.clear();
    process.off("SIGCONT", this.#onContinued);
  }

  #awaitTurnEnd(): NodeJS.Immediate {
    return setImmediate(() => this.#endTurn()).unref();
  }

  #endTurn(): void {
    const nowActiveMs = activeMs();
    const durationMs = nowActiveMs - this.#turnBeganMs;
    const work = this.work.endTurn(durationMs);
    this.#turnBeganMs = nowActiveMs;
    this.#longestMs = Math.max(this.#longestMs, durationMs);
    this.#immediate = this.#awaitTurnEnd();
    const before = this.#before;
    if (nowActiveMs - before.activeMs < rereadAfterActiveMs && performance.now() - before.atMs < rereadAfterMs) return;
    this.#before = readThreadTimes();
    const runningMs = Math.min(durationMs, this.#before.runningMs - before.runningMs);
    this.#mostRunningMs = Math.max(this.#mostRunningMs, runningMs);
    if (durationMs >= blockMsMin) this.#reportSoon(durationMs, work?.(), before, this.#before);
  }

  #reportSoon(durationMs: number, work: string | undefined, before: ThreadTimes, after: ThreadTimes): void {
    const block = { startMs: before.atMs, endMs: after.atMs, garbageMs: 0 };
    this.#pending.add(block);
    setTimeout(() => {
      // A turn later, because this timer may be the first thing to run after another block.
      setImmediate(() => {
        if (!this.#pending.delete(block)) return;
        this.#wasBlocked = true;
        const spentMs = splitBlock(durationMs, block.garbageMs, before, after);
        for (const handler of this.#handlers) handler({ durationMs, spentMs, work });
      });
    }, deliveryMs).unref();
  }
}

/** The time for which the loop has not been waiting for events. */
function activeMs(): number {
  return performance.now() - performance.nodeTiming.idleTime;
}

function readThreadTimes(): ThreadTimes {
  const { user, system } = process.threadCpuUsage();
  const queuedNs = readKernelFile("/proc/thread-self/schedstat").split(" ")[1];
  return {
    atMs: performance.now(),
    activeMs: activeMs(),
    runningMs: (user + system) / 1_000,
    queuedMs: queuedNs === undefined ? undefined : Number(queuedNs) / 1e6,
    majorFaults: process.resourceUsage().majorPageFault,
  };
}

/** Splits a block into its parts. `garbageMs` is the duration of its collections, which includes their waits. */
function splitBlock(durationMs: number, garbageMs: number, before: ThreadTimes, after: ThreadTimes): Block["spentMs"] {
  const runningMs = Math.min(durationMs, after.runningMs - before.runningMs);
  const waitingMs = durationMs - runningMs;
  const hasPaged = after.majorFaults > before.majorFaults;
  const guessedMs = hasPaged ? 0 : waitingMs;
  const processor = Math.min(
    waitingMs,
    after.queuedMs === undefined ? guessedMs : after.queuedMs - (before.queuedMs ?? 0),
  );
  const garbageShare = Math.min(1, garbageMs / durationMs);
  // A collection that waits without paging waits for its helper threads.
  const helpersMs = hasPaged ? 0 : (waitingMs - processor) * garbageShare;
  return {
    code: runningMs * (1 - garbageShare),
    garbage: runningMs * garbageShare + helpersMs,
    processor,
    disk: waitingMs - processor - helpersMs,
  };
}
