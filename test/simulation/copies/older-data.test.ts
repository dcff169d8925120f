/** A source whose data or plan goes back in time, with the boards' real code. The pod starts whatever its data is. */

import { expect, it } from "vitest";
import { holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { seededRandom } from "#lib/random.ts";
import { CopyFleet } from "./copy-fleet.ts";
import { directory, type SimulatedBoard } from "./simulated-board.ts";

const settings = { copies: 1, intervalMs: 10_000, promoteAfterMs: undefined, boards: [], mayBeEmpty: false };

async function startFleet() {
  const fleet = new CopyFleet(seededRandom(1), settings);
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) await fleet.second();
  };
  for (const board of fleet.boards) await fleet.start(board);
  await run(40);
  const [source, keeper] = fleet.boards;
  if (source === undefined || keeper === undefined) throw new Error("the fleet has too few boards");
  return { fleet, run, source, keeper };
}

const lastWrite = ({ directories }: SimulatedBoard, path = "/volumes/.copy-pv") => directories.get(path)?.writes.at(-1);

it("a clone of the running card never overwrites the newer copy, however far it counts, and the copy can be promoted", async () => {
  const { fleet, run, source, keeper } = await startFleet();
  const clone = { directories: new Map(source.directories), positions: new Map(source.positions) };
  await run(60);
  source.losePower();
  await run(5);
  const newest = lastWrite(keeper);
  for (const [path, content] of clone.directories) source.directories.set(path, content);
  for (const [path, stored] of clone.positions) source.positions.set(path, stored);
  await fleet.start(source);
  await run(200);
  expect(lastWrite(keeper)).toBe(newest);
  expect(fleet.plan?.keepers).toEqual([keeper.name]);
  expect(fleet.condition?.message).toContain("b keeps its copy");
  fleet.asked.promoteTo = keeper.name;
  await run(60);
  expect(keeper.directories.get(directory)?.writes).toContain(newest);
  expect(fleet.asides).toMatchObject([{ board: source.name }]);
});

it("copies go on under the plan of a restored fleet, after the volume has moved away and back", async () => {
  const { fleet, run, source } = await startFleet();
  const saved = fleet.plan;
  for (const to of ["c", "a"]) {
    fleet.asked = { moveTo: to, hold: holdReasons.move(to) };
    await run(60);
    fleet.asked = {};
    await run(40);
    expect(fleet.source).toBe(to);
  }
  fleet.plan = saved;
  await run(40);
  fleet.isWriting = false;
  await run(40);
  expect(fleet.condition?.reason).toBe("Copied");
  expect(fleet.boards.flatMap((board) => lastWrite(board) ?? [])).toEqual([lastWrite(source, directory)]);
});
