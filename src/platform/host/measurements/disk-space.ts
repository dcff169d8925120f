import { stat, statfs } from "node:fs/promises";
import type { DiskSpace } from "../../../agent/ports.ts";

/** Of the file system that holds `path`, as far as programs other than root's may fill it. */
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
