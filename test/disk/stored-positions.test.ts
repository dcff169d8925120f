/** The positions that release 0.8.0 stored: beside volumes, in a copy, in the trash and in the fleet's state. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { createPositionFiles } from "#capabilities/volumes/board/positions/position-files.ts";
import { toKnownVolume } from "#capabilities/volumes/board/positions/start-gate.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { askVoter, format5, sliceOn, unpackFixture } from "./stored-fleet.ts";

const aside = "pages-aside-b2-20270104184033";
const notes = { lineage: "zhjak9", mark: "o0j1y1", counter: 6, parents: [{ mark: "zhjak9", counter: 5 }] };
const beforePowerCut = { mark: "1xt98zz", counter: 3 };
const beforeRestore = { mark: "1g0h15z", counter: 4 };
const stored = [
  ["data", "b1", { lineage: "rbeex0", mark: "1tmtbzi", counter: 4, parents: [{ mark: "rbeex0", counter: 3 }] }],
  ["notes", "b1", notes],
  ["pages", "b2", { lineage: "1xt98zz", mark: "1nmwf3t", counter: 5, parents: [beforeRestore, beforePowerCut] }],
  [aside, "b2", { lineage: "1xt98zz", ...beforeRestore, parents: [beforePowerCut] }],
  ["ledger", "b2", { lineage: "18uthf3", mark: "18uthf3", counter: 7, parents: [] }],
  ["scales", "b2", { lineage: "134pwuc", mark: "134pwuc", counter: 7, parents: [] }],
] as const;
let dataDirs: Readonly<Record<"b1" | "b2", string>>;

beforeEach(() => {
  const b1 = unpackFixture(format5.format, "data.tar.gz", "second-board.tar.gz");
  dataDirs = { b1, b2: join(b1, "b2") };
});

/** Finds a claim's volume in a board's slice. */
async function findVolume(board: "b1" | "b2", claim: string) {
  const volumes = (await sliceOn(dataDirs[board])).persistentVolumes;
  const volume = persistentVolumeResource.schema.parse(volumes.find(({ spec }) => spec.claimRef?.name === claim));
  const disk = join(dataDirs[board], "volumes");
  return { volume, directory: join(disk, volume.metadata.name), directories: testDirectories(disk) };
}

it("the fleet remembers the position of each volume", () =>
  askVoter(dataDirs.b1, async (client) => {
    const { items } = await client.list(persistentVolumeResource);
    expect(Object.fromEntries(items.map(({ spec, status }) => [spec.claimRef?.name, status.position]))).toEqual(
      Object.fromEntries(stored.map(([claim, , position]) => [claim, { ...position, generation: 0 }])),
    );
  }));

it.each(stored)("the directory of %s on %s has that position, and is not behind", async (claim, board, position) => {
  const { volume, directory, directories } = await findVolume(board, claim);
  expect(volume.status.position).toMatchObject(position);
  expect(await directories.positions.judge(directory, toKnownVolume(volume))).toMatchObject({
    position,
    behind: undefined,
  });
});

it("the copy has its volume's position, and the volume knows the copy's branches", async () => {
  const files = createPositionFiles(boardDiskCalls);
  const copy = join(dataDirs.b2, "volumes", `.copy-${format5.notesVolume}`);
  expect(await files.read(copy)).toMatchObject({ position: notes });
  const { copies } = await files.read(join(dataDirs.b1, "volumes", format5.notesVolume));
  expect(copies).toEqual({ b2: [...notes.parents, { mark: "o0j1y1", counter: 6 }] });
});

it("the data that a restore has put aside is there, and counts as older than the claim's", async () => {
  const { directory, directories } = await findVolume("b2", aside);
  expect(readFileSync(join(directory, "page"), "utf8")).toBe("a mistake\n");
  const { volume } = await findVolume("b2", "pages");
  expect(await directories.positions.judge(directory, toKnownVolume(volume))).toMatchObject({ behind: "older" });
});

it("the trash has the position of each claim's data", async () => {
  const { trash } = (await findVolume("b2", "pages")).directories;
  await trash.read(join(dataDirs.b2, "volumes"));
  const positions = trash.entries.flatMap(({ note }) => (note.origin ? [[note.origin.claim, note.position]] : []));
  expect(Object.fromEntries(positions)).toMatchObject({
    harvest: { lineage: "7xk2fi", counter: 2 },
    ledger: { lineage: "18uthf3", counter: 4 },
    scales: { lineage: "134pwuc", counter: 4 },
  });
});
