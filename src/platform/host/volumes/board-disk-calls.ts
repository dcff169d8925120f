import type { DiskCalls } from "../../../agent/volumes/disk-calls.ts";
import { readDiskSpace } from "../measurements/disk-space.ts";
import { syncDirectory, writeDurably } from "../write-durably.ts";
import { boardMounts } from "./board-mounts.ts";
import { directoryUse } from "./directory-use.ts";
import { removeTree } from "./remove-tree.ts";

export const boardDiskCalls: DiskCalls = {
  writeDurably,
  syncDirectory,
  removeTree,
  requireAnswer: (path) => boardMounts.requireAnswer(path),
  space: readDiskSpace,
  use: directoryUse,
  filesOfCopy: async (place) => (await import("../../copies/target/files-of-copy.ts")).filesOfCopy(place),
};
