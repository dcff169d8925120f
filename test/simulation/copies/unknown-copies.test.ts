/** A copy that a board cannot see for a while is neither forgotten nor removed. */
import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { CopyFleet } from "./copy-fleet.ts";
import { directory, volumeName } from "./simulated-board.ts";

const place = "/volumes/.copy-pv";

/** The volume is on `source`, and has a complete copy on `keeper`. */
async function copiedFleet() {
  const settings = { copies: 1, intervalMs: 10_000, promoteAfterMs: undefined, boards: [], mayBeEmpty: false };
  const fleet = new CopyFleet(seededRandom(1), settings);
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) await fleet.second();
  };
  for (const board of fleet.boards) await fleet.start(board);
  await run(40);
  const [source, keeper] = fleet.boards;
  if (source === undefined || keeper?.directories.has(place) !== true) throw new Error("there is no copy");
  return { fleet, run, source, keeper, settings };
}

it.each(["missing", "bare"] as const)("a copy on a disk that is mounted late is found: %s", async (disk) => {
  const { fleet, run, source, keeper } = await copiedFleet();
  source.losePower();
  keeper.losePower();
  keeper.disk = disk;
  await fleet.start(keeper);
  await run(400);
  expect(fleet.condition?.message).toMatch(/^a is offline; b may have a copy, but cannot read it: .*mount/);
  keeper.disk = "mounted";
  await run(30);
  expect(fleet.condition?.message).toMatch(/the copy on b is from|b has a copy/);
  fleet.asked.promoteTo = "b";
  await run(40);
  expect(keeper.runningPod).toBeDefined();
});

it("a damaged record stays and is reported, and the copy is found without it", async () => {
  const { fleet, run, source, keeper } = await copiedFleet();
  source.losePower();
  keeper.losePower();
  keeper.isRecordDamaged = true;
  const { diskWrites } = keeper;
  await fleet.start(keeper);
  await run(60);
  expect(fleet.condition?.message).toContain("b may have a copy, but cannot read it: its record copies/pv.json");
  expect(keeper.diskWrites).toBe(diskWrites);
  keeper.records.clear();
  await keeper.copies?.readRecords();
  await run(20);
  expect(fleet.condition?.message).toContain("b has a copy");
});

it("a keeper that cannot read the plan reports that, and takes its copy for no orphan", async () => {
  const { fleet, keeper } = await copiedFleet();
  keeper.copies?.update([], true, [volumeName]);
  fleet.clock.advance(1_000);
  await new Promise(setImmediate);
  expect(keeper.copies?.orphans).toEqual([]);
  expect(keeper.copies?.reports.get(volumeName)).toMatchObject({
    copy: { epoch: 1 },
    problem: expect.stringContaining("from a later release"),
  });
});

it.each([
  ["stays if the directory has just been lost", true],
  ["goes otherwise", false],
])("when a claim asks for no copies any more, the last one %s", async (_, isLost) => {
  const { fleet, run, source, keeper, settings } = await copiedFleet();
  fleet.isWriting = false;
  if (isLost) {
    source.runningPod = undefined;
    source.directories.delete(directory);
  }
  settings.copies = 0;
  await run(60);
  expect([keeper.directories.has(place), source.directories.has(directory)]).toEqual([isLost, !isLost]);
});
