/** Keeps files and directories open by descriptor, so that a renamed path cannot redirect an operation on them. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";

/**
 * `O_PATH`, for which Node has no constant. The descriptor refers to a file without opening it: a FIFO does not block,
 * and a device is not activated.
 */
export const pathOnly = 0o10_000_000;

/** Opens a path with `O_PATH`. For a symbolic link, the descriptor refers to the link itself. */
export function openWithoutFollowing(path: string): Promise<FileHandle> {
  return open(path, pathOnly | constants.O_NOFOLLOW);
}

/** A path that the kernel resolves to the open file or directory, even after it was moved. */
export function descriptorPath({ fd }: FileHandle): string {
  return `/proc/self/fd/${fd}`;
}
