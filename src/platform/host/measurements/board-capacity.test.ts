import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readBoardCapacity } from "./board-capacity.ts";

it("a board's room is what the kernel can give, some free swap included, within the lower limit of threads", () => {
  const root = mkdtempSync(join(tmpdir(), "board-room-"));
  mkdirSync(join(root, "proc/sys/kernel"), { recursive: true });
  const write = (path: string, text: string) => writeFileSync(join(root, "proc", path), text);
  write(
    "meminfo",
    "MemTotal:         437736 kB\nMemFree:           20000 kB\nMemAvailable:     101000 kB\nSwapFree:  2000 kB\n",
  );
  write("loadavg", "0.25 0.10 0.05 2/180 4711\n");
  write("sys/kernel/pid_max", "32768\n");
  write("sys/kernel/threads-max", "3180\n");
  expect(readBoardCapacity(root)).toEqual({
    memory: { total: 437_736 * 1024, free: 103_000 * 1024 },
    processes: { total: 3180, free: 3000 },
  });
  // Swap in compressed memory is as large as the memory, and helps no more when that is used up.
  write("meminfo", "MemTotal: 437736 kB\nMemAvailable: 12000 kB\nSwapFree: 400000 kB\n");
  expect(readBoardCapacity(root).memory.free).toBe(24_000 * 1024);
  rmSync(root, { recursive: true });
});
