/** Puts the files of a volume made by hand into the board's trash. Its directory stays, as it may be a mount point. */

import { chmod, chown, readdir, rename, rmdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Archiver } from "#agent/ports/files.ts";
import { makeDirectory } from "#agent/volumes/make-path.ts";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { reclaimActionOf } from "#api/rules/volumes/reclaiming.ts";
import { hasErrorCode, ignoreMissing } from "#lib/errors.ts";
import { incomingPrefix, recycledPrefix } from "../../contract/directory-names.ts";
import { trashRetentionMs } from "../../contract/trash-time.ts";
import { buildVolumeOrigin } from "../../contract/volume-origin.ts";
import type { VolumeDirectories } from "../volume-directories.ts";

export interface TrashFilesContext {
  readonly directories: VolumeDirectories;
  /** Copies files from another file system. */
  readonly archiver: Archiver | undefined;
}

/**
 * Moves the files at `path` to the trash, or copies them there from another file system. Returns false if the copy has no
 * space. After a power cut, each file is at `path`, in the trash, or in a directory that the next call puts there.
 */
export async function trashFiles(volume: PersistentVolume, path: string, context: TrashFilesContext): Promise<boolean> {
  const { directories } = context;
  await trashCollectedFiles(volume, directories);
  const found = await stat(path);
  const isSingleFile = !found.isDirectory() && reclaimActionOf(volume) === "remove";
  const files = isSingleFile ? [path] : (await readdir(path)).map((name) => join(path, name));
  if (files.length === 0) return true;
  const collected = collectionPath(volume, directories);
  await makeDirectory(collected, 0o777);
  if (!isSingleFile) {
    await chown(collected, found.uid, found.gid);
    await chmod(collected, found.mode);
  }
  await directories.calls.syncDirectory(dirname(collected));
  try {
    for (const file of files) await rename(file, join(collected, basename(file)));
  } catch (thrown) {
    if (!hasErrorCode(thrown, "EXDEV")) throw thrown;
    await rmdir(collected);
    if (isSingleFile || !(await copyIfItFits(path, collected, context))) return false;
  }
  await trashCollectedFiles(volume, directories);
  return true;
}

/** Puts the files that are collected for this volume into the trash, if there are any. */
export async function trashCollectedFiles(volume: PersistentVolume, directories: VolumeDirectories): Promise<void> {
  const collected = collectionPath(volume, directories);
  if ((await listDirectory(collected)).length === 0) return rmdir(collected).catch(ignoreMissing);
  await directories.calls.syncDirectory(collected);
  await directories.trash.put(collected, {
    name: volume.metadata.name.slice(0, nameLengthMax),
    origin: buildVolumeOrigin(volume),
    reason: "recycled",
    keepMs: trashRetentionMs(volume),
  });
}

/** A volume's name may be too long for a file name with a prefix. */
const nameLengthMax = 200;

/** Named by the claim, so that the files of two claims never mix. */
function collectionPath({ metadata, spec }: PersistentVolume, { volumesDirectory }: VolumeDirectories): string {
  const owner = (spec.claimRef?.uid ?? metadata.name).slice(0, nameLengthMax);
  return join(volumesDirectory, recycledPrefix + owner.replaceAll("/", "-"));
}

async function copyIfItFits(
  path: string,
  collected: string,
  { directories, archiver }: TrashFilesContext,
): Promise<boolean> {
  const { calls, freeSpace, volumesDirectory } = directories;
  if (archiver === undefined) return false;
  if (!freeSpace.willStay(await calls.space(volumesDirectory), await archiver.sizeOf(path))) return false;
  const incoming = join(volumesDirectory, incomingPrefix + basename(collected));
  const { signal } = new AbortController();
  try {
    await directories.removeIncoming(incoming);
    await makeDirectory(incoming, 0o777);
    await archiver.unpack(archiver.pack(path, signal, undefined), incoming, signal);
    await rename(incoming, collected);
  } finally {
    await directories.removeIncoming(incoming);
  }
  return true;
}
