import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { releaseFolder, takeOverFolder } from "./take-over-folder.ts";

const calls = { syncDirectory: async () => {} };
const volume = "pvc-00000000-0000-0000-0000-000000000001";
let root = "";
let folder = "";
let directory = "";

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "bramble-former-"));
  folder = join(root, "shop/data");
  directory = join(root, "shop", volume);
});
afterEach(() => rmSync(root, { recursive: true }));

function writeRows(place: string): void {
  mkdirSync(place, { recursive: true });
  writeFileSync(join(place, "rows"), "milk");
}

it("renames the folder, and keeps its old path working", async () => {
  writeRows(folder);
  const { ino } = statSync(folder);
  await takeOverFolder(folder, directory, true, calls, [volume]);
  await takeOverFolder(folder, directory, true, calls, [volume]);
  expect([statSync(directory).ino, statSync(folder).ino]).toEqual([ino, ino]);
  expect(readdirSync(join(root, "shop")).sort()).toEqual(["data", volume]);
});

it("goes on after a power cut between its two renames", async () => {
  writeRows(directory);
  symlinkSync(volume, join(root, "shop", `.link-${volume}`));
  await takeOverFolder(folder, directory, true, calls, [volume]);
  expect(readFileSync(join(folder, "rows"), "utf8")).toBe("milk");
});

it("takes a person's link to another disk, and not that of a deleted claim", async () => {
  writeRows(join(root, "ssd"));
  mkdirSync(join(root, "shop"));
  symlinkSync(join(root, "ssd"), folder);
  await takeOverFolder(folder, directory, true, calls, [volume]);
  expect(readFileSync(join(directory, "rows"), "utf8")).toBe("milk");
  const next = directory.replace(/1$/, "2");
  await takeOverFolder(folder, next, true, calls, [volume]);
  expect(statSync(next, { throwIfNoEntry: false })).toBeUndefined();
  mkdirSync(next);
  await takeOverFolder(folder, next, true, calls, [volume]);
  expect(join(root, "shop", readlinkSync(folder))).toBe(next);
});

it("takes the data again for a fleet that was restored from before the takeover", async () => {
  writeRows(folder);
  await takeOverFolder(folder, directory, true, calls, [volume]);
  const next = directory.replace(/1$/, "2");
  await takeOverFolder(folder, next, true, calls, [volume.replace(/1$/, "2")]);
  expect([next, folder].map((place) => readFileSync(join(place, "rows"), "utf8"))).toEqual(["milk", "milk"]);
  expect(statSync(directory, { throwIfNoEntry: false })).toBeUndefined();
});

it("gives a later claim nothing of a retained volume that has been deleted", async () => {
  writeRows(folder);
  await takeOverFolder(folder, directory, true, calls, [volume]);
  const next = directory.replace(/1$/, "2");
  await releaseFolder(folder, next, calls);
  expect(readlinkSync(folder)).toBe(volume);
  await releaseFolder(folder, directory, calls);
  await takeOverFolder(folder, next, true, calls, [volume.replace(/1$/, "2")]);
  expect(readdirSync(join(root, "shop"))).toEqual([volume]);
});

it("leaves a folder alone if the volume has had other data", async () => {
  writeRows(folder);
  await takeOverFolder(folder, directory, false, calls, [volume]);
  expect(readdirSync(join(root, "shop"))).toEqual(["data"]);
});

it("prepares a new card for the volume, out of other users' reach", async () => {
  await takeOverFolder(folder, directory, false, calls, [volume]);
  expect(statSync(join(root, "shop")).mode & 0o777).toBe(0o700);
  expect(readdirSync(join(root, "shop"))).toEqual([]);
});
