/** Removes a board's mounts and data after it has left its fleet. */

import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { podsWithFiles } from "#agent/pod/pods-with-files.ts";
import type { Mounts } from "#agent/ports/files.ts";
import { removeSubPathMountPoints } from "#agent/volumes/sub-path.ts";
import type { ResetOptions } from "#cli/cli-actions.ts";
import { identityFile } from "#platform/host/fleet-directory.ts";
import { dataFolders } from "../lists/data-folders.ts";

/** The folders that containers still need if the pods are kept. */
const ofPods = ["pods", "volumes"];

/**
 * Unmounts the pods' mounts, and removes the data directory, except for what the options keep. With `keepsPods`, their
 * mounts stay. Rejects before removing anything if a mount remains: it may be one of the user's directories.
 */
export async function removeData(
  { dataDir, keepsMembership = false, keepsData = false, keepsPods = false }: ResetOptions,
  mounts: Mounts,
): Promise<void> {
  const kept = [...(keepsPods ? ofPods : []), ...(keepsData ? dataFolders : [])];
  if (!keepsPods) {
    // A disk that is mounted in a kept folder holds the kept data.
    await mounts.unmountBelow(dataDir, kept);
    const pods = join(dataDir, "pods");
    for (const uid of await podsWithFiles(pods)) await removeSubPathMountPoints(join(pods, uid));
  }
  if (!keepsMembership) await emptyDirectory(dataDir, kept);
}

/** Removes the directory's content except for the names in `kept`. Without any, also the directory, if possible. */
export async function emptyDirectory(dataDir: string, kept: readonly string[]): Promise<void> {
  const names = (await readdir(dataDir)).filter((name) => !kept.includes(name) && name !== identityFile);
  // The identity goes last: until then the command can be repeated, and no new fleet finds the former one's log.
  for (const name of [...names, identityFile]) await rm(join(dataDir, name), { recursive: true, force: true });
  if (kept.length > 0) return;
  await rm(dataDir, { recursive: true }).catch((thrown: NodeJS.ErrnoException) => {
    // The directory is a mount point, or this user may not remove it: it stays, empty.
    if (!["EBUSY", "EACCES", "EROFS"].includes(thrown.code ?? "")) throw thrown;
  });
}
