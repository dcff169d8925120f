/** Takes the files of a released claim out of a manually created volume. */

import { readdir, realpath, rmdir } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { reclaimActionOf } from "#api/rules/volumes/reclaiming.ts";
import { type PersistentVolumeContext, preparePersistentVolume } from "./persistent-volume.ts";
import { type TrashFilesContext, trashCollectedFiles, trashFiles } from "./trash/trash-files.ts";

/**
 * Empties or removes the volume's directory. Its files go to the trash, unless they are on another file system and the
 * board's disk has no space for a copy: then the result is `removed`. Rejects with a message for the user.
 */
export async function reclaimData(
  volume: PersistentVolume,
  context: PersistentVolumeContext & TrashFilesContext,
): Promise<"trashed" | "removed"> {
  const { mounts } = context;
  const { volumesDirectory, calls } = context.directories;
  const { hostPath } = volume.spec;
  const isRemoved = reclaimActionOf(volume) === "remove";
  if (isRemoved && hostPath !== undefined) {
    await mounts.requireAnswer(hostPath.path);
    // The path may have been removed before a power cut, or with the rest of /tmp when the board started.
    if (!(await pathExists(hostPath.path))) {
      await trashCollectedFiles(volume, context.directories);
      return "trashed";
    }
  }
  // Temporary mount point for remote directories and disks.
  const aside = join(volumesDirectory, `.reclaiming-${volume.metadata.name}`);
  await makeDirectories(aside, 0o700);
  try {
    const path = await realpath(await preparePersistentVolume(volume, join(aside, "data"), context));
    if (await containsBrambleData(path, volumesDirectory)) {
      throw new Error(`${path} contains the board's own data: remove what you no longer need by hand`);
    }
    const mounted = await mounts.mountBelow(path);
    if (mounted !== undefined) throw new Error(`${mounted} is mounted in the volume: unmount it first`);
    const isTrashed = await trashFiles(volume, path, context);
    const doomed = isRemoved ? [path] : (await readdir(path)).map((name) => join(path, name));
    // biome-ignore lint/nursery/noJsRestrictedProperties: a person has chosen the policy, and the trash has what it has space for
    for (const each of doomed) await calls.removeTree(each);
    return isTrashed ? "trashed" : "removed";
  } finally {
    await mounts.unmountBelow(aside);
    // Use `rmdir` instead of a recursive removal, so that anything that is still mounted stays.
    await rmdir(join(aside, "data")).catch(() => {});
    await rmdir(aside).catch(() => {});
  }
}

/** Whether the path has files of Bramble itself. Paths below the volumes directory have none. */
async function containsBrambleData(path: string, volumesDirectory: string): Promise<boolean> {
  const volumes = await realpath(volumesDirectory);
  const data = await realpath(dirname(volumesDirectory));
  return (
    isSameOrAncestorOf(path, volumes) ||
    isSameOrAncestorOf(path, data) ||
    (isSameOrAncestorOf(data, path) && !isSameOrAncestorOf(volumes, path))
  );
}

function isSameOrAncestorOf(directory: string, path: string): boolean {
  const [first] = relative(directory, path).split("/");
  return first !== "..";
}
