import { readFile, stat, statfs } from "node:fs/promises";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { isBelow, isRemoteOrFuse, parseMountTable } from "../volumes/mount-table.ts";

/** Reads the size and free space of the file system of `path`. Space reserved for root is not counted as free. */
export async function readDiskSpace(path: string): Promise<DiskSpace> {
  const [{ blocks, bavail, bsize, files, ffree }, { dev }] = await Promise.all([statfs(path), stat(path)]);
  // Some file systems, such as btrfs, make inodes as they need them, and report none.
  return {
    device: dev,
    sizeBytes: blocks * bsize,
    freeBytes: bavail * bsize,
    ...(files > 0 && { inodes: { total: files, free: ffree } }),
  };
}

/** Like `readDiskSpace`, but rejects for a device, and for a network file system, which may hang. */
export async function readLocalDiskSpace(directory: string): Promise<DiskSpace> {
  const table = parseMountTable(await readFile("/proc/self/mountinfo", "utf8"));
  const isRemote = table.some(
    (mount) => isRemoteOrFuse(mount) && (mount.path === directory || isBelow(directory, mount.path)),
  );
  if (isRemote || !(await stat(directory)).isDirectory())
    throw new Error(`${directory} is not a directory on a disk of this board`);
  return readDiskSpace(directory);
}
