/** The memory and the processes that a board has left, from the kernel's own counters. */
import { join } from "node:path";
import type { BoardCapacity } from "#agent/ports/machine.ts";
import { readKernelFile } from "./kernel-text.ts";

const bytesPerKibibyte = 1024;

/** Reads the total and free memory and process slots. `root` is `/` except in tests. */
export function readBoardCapacity(root = "/"): BoardCapacity {
  const read = (path: string) => readKernelFile(join(root, "proc", path));
  const meminfo = read("meminfo");
  const memory = (field: string) =>
    Number(new RegExp(`^${field}: +(\\d+) kB$`, "m").exec(meminfo)?.[1] ?? 0) * bytesPerKibibyte;
  // The process limit is the lower of these two kernel settings. Both count threads.
  const limits = ["sys/kernel/pid_max", "sys/kernel/threads-max"].map((path) => Number(read(path)) || Infinity);
  const total = Math.min(...limits);
  const running = Number(/\/(\d+)/.exec(read("loadavg"))?.[1] ?? 0);
  return {
    memory: { total: memory("MemTotal"), free: freeMemoryWithSwap(memory("MemAvailable"), memory("SwapFree")) },
    processes: { total, free: total - running },
  };
}

/**
 * Adds free swap to free memory, but at most doubles it. Swap can hold unused pages, but a board with only swap left
 * spends all its time swapping.
 */
function freeMemoryWithSwap(memoryFree: number, swapFree: number): number {
  return memoryFree + Math.min(memoryFree, swapFree);
}
