/**
 * Enlarges the kernel's table of connections, and reports one that is nearly full. With a full table, the kernel drops
 * every new connection. Linux sizes it by the memory, which gives a board of 512 MB only 4,096 entries.
 */
import { writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { join } from "node:path";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Outcome, PartContext } from "#lib/parts/part-loop.ts";
import { definePart, startLoop } from "#platform/board/board-part.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";

export const connectionTablePart = definePart({
  name: "connection-table",
  start: (context) => startConnectionTable(context, { directory: "/proc/sys/net/netfilter", memoryBytes: totalmem() }),
});

const checkMs = 15 * pulseMs;
/** The fault begins at the first share of the table, and ends below the second. */
const fullShare = 0.9;
const clearedShare = 0.75;
const entriesPerBucket = 2;

export interface ConnectionTableOptions {
  /** The directory of the kernel's settings. */
  readonly directory: string;
  readonly memoryBytes: number;
}

/** Only entries in use take memory, about 300 bytes each. So a full table takes 20 MB on the smallest boards. */
function entriesFor(memoryBytes: number): number {
  return memoryBytes < 768 * 2 ** 20 ? 65_536 : 131_072;
}

export function startConnectionTable(context: PartContext, { directory, memoryBytes }: ConnectionTableOptions) {
  const pathOf = (setting: string) => join(directory, `nf_conntrack_${setting}`);
  /** 0 until the first rules have loaded the kernel's module. As a limit, 0 also means none. */
  const read = (setting: string) => Number(readKernelFile(pathOf(setting)));
  const raise = async (setting: string, wanted: number) => {
    const actual = read(setting);
    // In a container the setting belongs to the host. Such a table is only watched.
    if (actual > 0 && actual < wanted) await writeFile(pathOf(setting), `${wanted}\n`).catch(() => {});
  };
  let isNearlyFull = false;

  const reconcile = async (): Promise<Outcome> => {
    const wanted = entriesFor(memoryBytes);
    await raise("buckets", wanted / entriesPerBucket);
    await raise("max", wanted);
    const limit = read("max");
    isNearlyFull = limit > 0 && read("count") >= limit * (isNearlyFull ? clearedShare : fullShare);
    return { faults: isNearlyFull ? [nearlyFull(limit)] : [], againMs: msUntilNextInterval(context.clock, checkMs) };
  };

  const failure: Fault = {
    reason: "ConnectionsNotCounted",
    message: "the board cannot check the kernel's table of connections",
    remedy: "see journalctl -u bramble on the board",
    condition: "Degraded",
  };
  return startLoop({ name: "connection-table", failure, reconcile }, context);
}

function nearlyFull(limit: number): Fault {
  const setting = `net.netfilter.nf_conntrack_max=${2 * limit}`;
  return {
    reason: "ConnectionTableFull",
    message: `the kernel's table of ${limit} connections is nearly full; once it is full, the board drops new connections`,
    remedy: `see who opens them with conntrack -L on the board, or allow more until the next boot: sysctl -w ${setting}`,
    condition: "Degraded",
  };
}
