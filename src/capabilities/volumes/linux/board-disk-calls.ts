import { readDiskSpace } from "#platform/host/measurements/disk-space.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { directoryBytes } from "#platform/host/volumes/directory-use.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import type { DiskCalls } from "../board/disk-calls.ts";

export const boardDiskCalls: DiskCalls = {
  writeDurably,
  syncDirectory,
  removeTree,
  requireAnswer: (path) => boardMounts.requireAnswer(path),
  space: readDiskSpace,
  bytesIn: directoryBytes,
  filesOfCopy: async (place) => (await import("./copier/target/files-of-copy.ts")).filesOfCopy(place),
};
