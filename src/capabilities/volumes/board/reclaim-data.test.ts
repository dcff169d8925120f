import { globSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { persistentVolumeSchema } from "#api/kinds/persistent-volume.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { TestMounts } from "#test/support/agent/test-board.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { boardDiskCalls } from "../linux/board-disk-calls.ts";
import { reclaimData } from "./reclaim-data.ts";

let directory: string;
let mounts: TestMounts;
beforeEach(async () => {
  // Kubernetes deletes directories below /tmp only.
  mounts = new TestMounts();
  directory = await mkdtemp("/tmp/bramble-reclaim-");
  for (const name of ["data/volumes", "data/raft", "photos/summer"])
    await mkdir(join(directory, name), { recursive: true });
  await writeFile(join(directory, "data/raft/log"), "");
});
afterEach(() => rm(directory, { recursive: true }));

function reclaim(policy: "Recycle" | "Delete", name: string, freeBytes = 2 ** 30) {
  const volume = persistentVolumeSchema.parse({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "photos" },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "1Gi" },
      hostPath: { path: resolve(directory, name), type: "Directory" },
      persistentVolumeReclaimPolicy: policy,
    },
  });
  const calls = { ...boardDiskCalls, space: async () => ({ sizeBytes: 2 ** 30, freeBytes }) };
  const directories = testDirectories(join(directory, "data/volumes"), { calls });
  return reclaimData(volume, { mounts, directories, archiver: tarArchiver });
}

const inTrash = (name: string) => globSync(`data/volumes/.trash/*-photos/${name}`, { cwd: directory });

it.each(["Recycle", "Delete"] as const)("%s moves the files to the trash", async (policy) => {
  expect(await reclaim(policy, "photos")).toBe("trashed");
  expect(inTrash("summer")).toHaveLength(1);
  expect(globSync("photos/*", { cwd: directory })).toEqual([]);
});

it("files that a power cut has left on their way reach the trash too", async () => {
  await mkdir(join(directory, "data/volumes/.recycled-photos/spring"), { recursive: true });
  await reclaim("Recycle", "photos");
  expect([...inTrash("spring"), ...inTrash("summer")]).toHaveLength(2);
});

it.each([
  [2 ** 30, "trashed", 1],
  [2 ** 20, "removed", 0],
])("with %d bytes free, the files of another file system are %s", async (freeBytes, result, count) => {
  const other = await mkdtemp("/dev/shm/bramble-reclaim-");
  onTestFinished(() => rm(other, { recursive: true }));
  await writeFile(join(other, "one"), "photo");
  expect(await reclaim("Recycle", other, freeBytes)).toBe(result);
  expect(await readdir(other)).toEqual([]);
  expect(inTrash("one")).toHaveLength(count);
});

it("empties a directory, or removes it, also if that was done before a power cut", async () => {
  await reclaim("Recycle", "photos");
  expect(await readdir(join(directory, "photos"))).toEqual([]);
  await reclaim("Delete", "photos");
  await reclaim("Delete", "photos");
  expect(await readdir(directory)).toEqual(["data"]);
});

it.each(["", "data", "data/volumes", "data/raft"])("leaves the board's own data in %j", async (name) => {
  for (const policy of ["Recycle", "Delete"] as const)
    await expect(reclaim(policy, name)).rejects.toThrow("contains the board's own data");
  expect(await readdir(join(directory, "data/raft"))).toEqual(["log"]);
});

it("leaves files of other disks that are mounted in the volume", async () => {
  mounts.memory.add(join(directory, "photos/summer"));
  await expect(reclaim("Recycle", "photos")).rejects.toThrow("photos/summer is mounted in the volume: unmount it");
  expect(await readdir(join(directory, "photos"))).toEqual(["summer"]);
});
