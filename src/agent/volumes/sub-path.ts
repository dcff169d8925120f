/**
 * Mounts the `subPath` of a volume at a path below the pod's own directory, and lets the engine mount from there. The
 * engine mounts by path, and a process could redirect a path within the volume between the check and the mount
 * (CVE-2017-1002101).
 */

import { type FileHandle, lstat, mkdir, open, readdir, rmdir, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissing, messageOf } from "#lib/errors.ts";
import { configError, StepError } from "../pod/step-error.ts";
import type { Mounts } from "../ports/files.ts";
import { makeDirectories } from "./make-path.ts";
import { openSubPath, subPathNames } from "./open-sub-path.ts";

/** Returns the directory that holds a pod's subPath mount points. */
const subPathDirectory = (podDirectory: string) => join(podDirectory, "volume-subpaths");

/** Returns the directory that holds one container's subPath mount points. */
export function containerSubPathDirectory(podDirectory: string, containerName: string): string {
  return join(subPathDirectory(podDirectory), containerName);
}

/**
 * Returns the path to mount from: `place`, where the `subPath` of `volume` is mounted now, or the volume itself if
 * `subPath` is empty. `place` must not exist. Throws `StepError` (`CreateContainerConfigError`).
 */
export async function mountSubPath(volume: string, subPath: string, place: string, mounts: Mounts): Promise<string> {
  if (subPathNames(subPath).length === 0) return volume;
  try {
    const opened = await openSubPath(volume, subPath);
    try {
      await createMountPoint(opened, place);
      await mounts.mountOpened(opened.fd, place);
    } finally {
      await opened.close();
    }
  } catch (thrown) {
    if (thrown instanceof StepError) throw thrown;
    throw configError(`cannot mount subPath ${JSON.stringify(subPath)}: ${messageOf(thrown)}`, thrown);
  }
  return place;
}

/** Creates a mount point of the same type as `opened`: a file cannot be mounted on a directory, or the reverse. */
async function createMountPoint(opened: FileHandle, place: string): Promise<void> {
  await makeDirectories(dirname(place), 0o700);
  if ((await opened.stat()).isDirectory()) await mkdir(place, { mode: 0o700 });
  else await (await open(place, "wx", 0o600)).close();
}

/** Unmounts and removes the subPath mount points left by an earlier start of the container or the board. */
export async function clearSubPathMounts(directory: string, mounts: Mounts): Promise<void> {
  await mounts.unmountBelow(directory);
  await removeDirectory(directory, removeMountPoint);
}

/**
 * Removes a pod's subPath mount points; unmount them first. Rejects if one is still mounted or not empty, because it
 * then holds volume data that must not be deleted.
 */
export async function removeSubPathMountPoints(podDirectory: string): Promise<void> {
  await removeDirectory(subPathDirectory(podDirectory), (container) => removeDirectory(container, removeMountPoint));
}

async function removeDirectory(directory: string, removeEntry: (path: string) => Promise<void>): Promise<void> {
  const names = await readdir(directory).catch(ignoreMissing);
  if (names === undefined) return;
  for (const name of names) await removeEntry(join(directory, name));
  await rmdir(directory);
}

/** Removes one mount point. The kernel refuses that while something is mounted there. */
async function removeMountPoint(path: string): Promise<void> {
  const found = await lstat(path);
  if (found.isDirectory()) return rmdir(path);
  // Never delete a file with data: containers write to it if the engine does not see the agent's mounts.
  if (found.size > 0)
    throw new Error(`${path} is mounted still, or holds data: unmount it, or move the data elsewhere`);
  await unlink(path);
}
