import type { DiskCalls } from "../../../agent/volumes/disk-calls.ts";
import { readDiskSpace } from "../measurements/disk-space.ts";
import { syncDirectory, writeDurably } from "../write-durably.ts";
import { boardMounts } from "./board-mounts.ts";
import { directoryBytes } from "./directory-use.ts";
import { removeTree } from "./remove-tree.ts";

export const boardDiskCalls: DiskCalls = {
  writeDurably,
  syncDirectory,
  removeTree,
  requireAnswer: (path) => boardMounts.requireAnswer(path),
  space: readDiskSpace,
  bytesIn: directoryBytes,
  filesOfCopy: async (place) =>
    (await import("../../../capabilities/volumes/linux/copier/target/files-of-copy.ts")).filesOfCopy(place),
};
