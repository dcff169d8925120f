/** Removes a board's mounts and data after it has left its fleet. */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { podsWithFiles } from "../../agent/pod/pods-with-files.ts";
import type { Mounts } from "../../agent/ports/files.ts";
import { removeSubPathMountPoints } from "../../agent/volumes/sub-path.ts";

/** The folders that containers still need if the pods are kept. */
const ofPods = ["pods", "volumes"];

/**
 * Unmounts the pods' mounts, and removes the data directory unless `keepsData`. With `keepsPods`, their mounts, files
 * and volumes stay. Rejects before removing anything if a mount remains: it may be one of the user's directories.
 */
export async function removeData(
  {
    dataDir,
    keepsData,
    keepsPods = false,
  }: { readonly dataDir: string; readonly keepsData: boolean; readonly keepsPods?: boolean },
  mounts: Mounts,
): Promise<void> {
  if (keepsPods) {
    const others = (await readdir(dataDir)).filter((name) => !ofPods.includes(name));
    for (const name of others) await rm(join(dataDir, name), { recursive: true, force: true });
    return;
  }
  await mounts.unmountBelow(dataDir);
  const pods = join(dataDir, "pods");
  for (const uid of await podsWithFiles(pods)) await removeSubPathMountPoints(join(pods, uid));
  if (!keepsData) await emptyDirectory(dataDir);
}

/** Removes the directory's content, and the directory itself if possible. */
export async function emptyDirectory(dataDir: string): Promise<void> {
  for (const name of await readdir(dataDir)) await rm(join(dataDir, name), { recursive: true, force: true });
  await rm(dataDir, { recursive: true }).catch((thrown: NodeJS.ErrnoException) => {
    // The directory is a mount point, or this user may not remove it: it stays, empty.
    if (!["EBUSY", "EACCES", "EROFS"].includes(thrown.code ?? "")) throw thrown;
  });
}
