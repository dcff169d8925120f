/** The memory and the processes that a board has left, from the kernel's own counters. */
import { join } from "node:path";
import type { BoardCapacity } from "../../../agent/ports/machine.ts";
import { kernelText } from "./kernel-text.ts";

const bytesPerKibibyte = 1024;

/** `root` is another than the board's own in tests. */
export function readBoardCapacity(root = "/"): BoardCapacity {
  const read = (path: string) => kernelText(join(root, "proc", path));
  const meminfo = read("meminfo");
  const memory = (field: string) =>
    Number(new RegExp(`^${field}: +(\\d+) kB$`, "m").exec(meminfo)?.[1] ?? 0) * bytesPerKibibyte;
  // The lower limit applies. Both count threads.
  const limits = ["sys/kernel/pid_max", "sys/kernel/threads-max"].map((path) => Number(read(path)) || Infinity);
  const total = Math.min(...limits);
  const running = Number(/\/(\d+)/.exec(read("loadavg"))?.[1] ?? 0);
  return {
    memory: { total: memory("MemTotal"), free: withSwap(memory("MemAvailable"), memory("SwapFree")) },
    processes: { total, free: total - running },
  };
}

/**
 * Swap takes pages that programs do not use, so a board that has some left goes on. But it does not replace memory: where
 * only swap is left, the board does nothing but swap. So it counts for at most as much as the memory.
 */
function withSwap(memoryFree: number, swapFree: number): number {
  return memoryFree + Math.min(memoryFree, swapFree);
}
