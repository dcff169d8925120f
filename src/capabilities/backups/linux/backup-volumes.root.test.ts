/** The positions of a board's volume through backups and restores, with the real restic. */

import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { oldDataName } from "#capabilities/volumes/contract/copy-plan.ts";
import {
  beginLineage,
  comparePositions,
  formatPosition,
  stepPosition,
} from "#capabilities/volumes/contract/position.ts";
import type { VolumeAccess } from "#capabilities/volumes/contract/volume-access.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { ageTrash } from "#test/support/capabilities/volumes/board/age-trash.ts";
import { VolumeBench, volumeName } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { BackupError, type JobResult, type Repository } from "../contract/backup-jobs.ts";
import { saveGroup } from "./backup-groups.ts";
import { restoreClaim, saveClaim } from "./backup-volumes.ts";
import { openRepository } from "./restic/repository-work.ts";
import { Restic } from "./restic/restic.ts";

const signal = new AbortController().signal;
const place = { volume: volumeName(1), path: volumeName(1) };
const labels = { host: "home", timeMs: Date.UTC(2026, 0, 1), tags: ["test"] };
const saving = { ...place, claim: { namespace: "shop", name: "data-1" }, labels, mayBeEmpty: false };
let scratch: string;
let bench: VolumeBench;
let volumes: VolumeAccess;
let repository: Repository;
let restic: Restic;
let atBackup: Position;
let saved: JobResult<"saveClaim">;

const readPosition = async () => (await bench.directories.positionOf(bench.directoryOf(1))) ?? expect.unreachable();
const save = (parent: string | null) =>
  saveClaim(restic, { type: "saveClaim", repository, ...saving, parent, pauseMsMax: 0 }, volumes);

function restoreUnlessNewer(position: Position | undefined) {
  const { snapshot, bytes } = saved;
  const job = { repository, ...place, snapshot, bytes, aside: 7, position: position && formatPosition(position) };
  return restoreClaim(restic, { type: "restoreClaim", ...job, keepsNewer: true }, { node: "b1", volumes }, signal);
}

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-backup-volumes-"));
  bench = new VolumeBench(join(scratch, "volumes"));
  bench.start();
  await bench.create(1, "saved");
  await bench.until("the volume has a position", ({ positions }) => positions.length === 1);
  volumes = {
    directories: bench.directories,
    isUsed: () => false,
    isMounted: async () => false,
    holdPaths: () => expect.unreachable(),
    runWhilePaused: (_, lastPass) => lastPass(),
  };
  const address = join(scratch, "backups");
  repository = { address, place: `b1:${address}`, allowSystemDisk: true, credentials: { password: "horse" } };
  restic = await Restic.open(repository, "test-volumes", signal);
  await openRepository(restic, true);
  atBackup = await readPosition();
  saved = await save(null);
});

afterAll(async () => {
  await restic[Symbol.asyncDispose]();
  await bench.stop();
  await removeTree(scratch);
});

it("a backup has the position from before it, and the volume steps only after one that has added data", async () => {
  const stepped = await readPosition();
  expect([saved.position, stepped.counter]).toEqual([formatPosition(atBackup), atBackup.counter + 1]);
  await save(saved.snapshot);
  expect(await readPosition()).toEqual(stepped);
});

it("the member of a group steps, too", async () => {
  const before = await readPosition();
  await writeFile(join(bench.directoryOf(1), "note"), "later");
  const members = [{ type: "claim" as const, ...saving, parent: saved.snapshot }];
  const job = { repository, members, needsAll: true, pauseMsMax: 0 };
  const result = await saveGroup(restic, { type: "saveGroup", ...job }, volumes);
  expect(result.members).toMatchObject([{ type: "saved", position: formatPosition(before) }]);
  expect((await readPosition()).counter).toBe(before.counter + 1);
});

it("the restore of a fleet replaces only a directory that is known to be older, and puts that aside", async () => {
  await writeFile(join(bench.directoryOf(1), "note"), "later");
  const own = await readPosition();
  for (const position of [atBackup, own, stepPosition(atBackup, "clone"), beginLineage("other"), undefined])
    expect(await restoreUnlessNewer(position)).toEqual({ hadData: false, isKept: true });
  expect([await bench.noteOf(1), await readPosition()]).toEqual(["later", own]);

  const ahead = stepPosition(own, "lost");
  expect(await restoreUnlessNewer(ahead)).toEqual({ hadData: true });
  const aside = oldDataName(bench.directoryOf(1), { board: "b1", epoch: 7 });
  expect([await bench.noteOf(1), await readFile(join(aside, "note"), "utf8")]).toEqual(["saved", "later"]);
  expect(comparePositions(await readPosition(), own)).toBe("newer");
});

it("a restore that asks first changes nothing without an answer, and is done once", async () => {
  const { snapshot, bytes } = saved;
  const job = { type: "restoreClaim" as const, repository, ...place, snapshot, bytes, aside: 9, asksFirst: true };
  const restore = (meet: () => Promise<void>) => restoreClaim(restic, job, { node: "b1", volumes }, signal, meet);
  await writeFile(join(bench.directoryOf(1), "note"), "former");
  await expect(restore(() => Promise.reject(new Error("called off")))).rejects.toThrow("called off");
  expect(await bench.noteOf(1)).toBe("former");
  for (let attempt = 0; attempt < 2; attempt += 1) expect(await restore(async () => {})).toEqual({ hadData: true });
  const aside = oldDataName(bench.directoryOf(1), { board: "b1", epoch: 9 });
  expect([await bench.noteOf(1), await readFile(join(aside, "note"), "utf8")]).toEqual(["saved", "former"]);
});

it.each([
  ["is refused before it takes another namespace's data", "blog", "the only data of another namespace"],
  ["that cannot read its backup takes nothing", "shop", ""],
])("a restore %s from the trash", async (_, namespace, words) => {
  const { trash } = bench.directories;
  await writeFile(join(bench.disk, "former"), "");
  const origin = { namespace, claim: "former" };
  await trash.put(join(bench.disk, "former"), { name: "former", origin, bytes: 600, reason: "deleted", keepMs: 1e9 });
  ageTrash(trash);
  using space = vi.spyOn(bench.calls, "space");
  space.mockImplementation(async () => ({
    device: 1,
    sizeBytes: 2_000,
    freeBytes: 2_000 - 600 * trash.entries.length,
  }));
  // With a whole ID, restic would try for 90 s to read the missing file.
  const job = { type: "restoreClaim" as const, repository, ...place, snapshot: "0".repeat(8), bytes: 1_700, aside: 8 };
  await expect(restoreClaim(restic, job, { node: "b1", volumes }, signal)).rejects.toThrow(words || BackupError);
  expect(trash.entries).toMatchObject([{ note: { origin } }]);
  for (const { id } of trash.entries) await trash.remove(id, "emptied");
});
