import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Fault } from "#lib/parts/fault.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { startConnectionTable } from "./connection-table.ts";

/** A board whose kernel settings are files in a directory. */
function startBoard(memoryMegabytes: number) {
  const directory = mkdtempSync(join(tmpdir(), "bramble-connections-"));
  let faults: readonly Fault[] = [];
  const health = {
    set(_: string, reported: readonly Fault[]) {
      faults = reported;
    },
    recordRepair() {},
  };
  const context = { ...partContext(new VirtualClock()), health };
  const loop = startConnectionTable(context, { directory, memoryBytes: memoryMegabytes * 2 ** 20 });
  onTestFinished(() => loop.stop().then(() => rmSync(directory, { recursive: true })));
  return {
    directory,
    read: (setting: string) => Number(readFileSync(join(directory, `nf_conntrack_${setting}`), "utf8")),
    /** Returns the faults after the next check. */
    async check(settings: Readonly<Record<string, number>>) {
      await loop.whenIdle();
      for (const [name, value] of Object.entries(settings))
        writeFileSync(join(directory, `nf_conntrack_${name}`), `${value}\n`);
      loop.wake();
      await loop.whenIdle();
      return faults;
    },
  };
}

it.each([
  { memory: 441, before: 4_096, after: 65_536, buckets: 32_768 },
  { memory: 920, before: 8_192, after: 131_072, buckets: 65_536 },
  { memory: 8_000, before: 262_144, after: 262_144, buckets: 262_144 },
])("a board of $memory MB has a table of $after connections", async ({ memory, before, after, buckets }) => {
  const board = startBoard(memory);
  expect(await board.check({ max: before, buckets: before, count: 9 })).toEqual([]);
  expect([board.read("max"), board.read("buckets")]).toEqual([after, buckets]);
});

it("leaves a kernel without the module alone, and a table without a limit", async () => {
  const board = startBoard(441);
  expect(await board.check({})).toEqual([]);
  expect(readdirSync(board.directory)).toEqual([]);
  expect(await board.check({ max: 0, count: 500_000 })).toEqual([]);
  expect(board.read("max")).toBe(0);
});

it("reports a nearly full table, in the same words until it has clearly emptied", async () => {
  const board = startBoard(441);
  expect(await board.check({ max: 65_536, count: 58_000 })).toEqual([]);
  const faults = await board.check({ count: 60_000 });
  expect(faults).toMatchObject([{ reason: "ConnectionTableFull", remedy: expect.stringContaining("max=131072") }]);
  expect(await board.check({ count: 55_000 })).toEqual(faults);
  expect(await board.check({ count: 40_000 })).toEqual([]);
});
