/** Makes a folder of release 0.9.0 the directory of its board's claim. It is renamed, so running containers keep it. */
import { chmod, lstat, readlink, rename, symlink, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { makeDirectories, siblingPath } from "#agent/volumes/make-path.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { ownBoardLabel, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { DiskCalls, TakeOverData } from "#capabilities/volumes/board/disk-calls.ts";
import { provisionedName } from "#capabilities/volumes/contract/directory-names.ts";
import { ignoreMissingPath } from "#lib/errors.ts";
import { formerFolderOfNamespace } from "../contract/former-folders.ts";

export const takeOverFormerFolder: TakeOverData = async (volume, directory, mayTake, calls, boardVolumes) => {
  const folder = findFormerFolder(volume, directory);
  if (folder === undefined) return;
  if (volume.status.phase === "Released") return releaseFolder(folder, directory, calls);
  const volumeNames = boardVolumes.map(({ metadata }) => metadata.name);
  await takeOverFolder(folder, directory, mayTake, calls, volumeNames);
};

/** Returns the path at which 0.9.0 kept the data of the volume's claim, if `directory` lies beside it. */
function findFormerFolder({ metadata, spec }: PersistentVolume, directory: string): string | undefined {
  const { namespace = "", name } = spec.claimRef ?? {};
  if (dirname(directory) !== formerFolderOfNamespace(namespace)) return undefined;
  const labels = { [ownBoardLabel]: metadata.labels?.[boardLabel] ?? "" };
  const volume = perBoardVolumeOf({ metadata: { name, labels } });
  return volume === undefined || provisionedName.test(volume) ? undefined : join(dirname(directory), volume);
}

/**
 * Renames `folder` to `directory` if `mayTake`, and leaves a link in its place: containers that were created with the old
 * path start again with it. Anything else at that path stays as it is.
 */
export async function takeOverFolder(
  folder: string,
  directory: string,
  mayTake: boolean,
  calls: Pick<DiskCalls, "syncDirectory">,
  volumeNames: readonly string[],
): Promise<void> {
  const target = await readlink(folder).catch(() => "");
  if (target === basename(directory)) return;
  // A person's link, as to an SSD, is taken like a folder. A link to another volume is that of a deleted claim, unless the
  // fleet does not know that volume: its state was restored from before the first takeover.
  const source = provisionedName.test(target) ? join(dirname(folder), target) : folder;
  const hasData = !volumeNames.includes(target) && (await hasEntry(source));
  const hasDirectory = await hasEntry(directory);
  if (hasData && (!mayTake || hasDirectory)) return;
  // The directories of volumes are open to every user, so only root may reach them.
  await makeDirectories(dirname(directory), 0o700);
  await chmod(dirname(directory), 0o700);
  // A pod or a restore may still create the folder, which a link to nothing would prevent.
  if (!hasData && !hasDirectory) return;
  // The link is ready first, so that the old path is missing only between two renames.
  const link = siblingPath(directory, ".link-");
  if (await hasEntry(link)) await unlink(link);
  await symlink(basename(directory), link);
  if (hasData) await rename(source, directory);
  await rename(link, folder);
  await calls.syncDirectory(dirname(directory));
}

/** Removes the link to a deleted claim's directory. Through it, a later claim would take retained data whose volume is gone. */
export async function releaseFolder(
  folder: string,
  directory: string,
  calls: Pick<DiskCalls, "syncDirectory">,
): Promise<void> {
  if ((await readlink(folder).catch(() => "")) !== basename(directory)) return;
  await unlink(folder);
  await calls.syncDirectory(dirname(directory));
}

/** Rejects if that is unknown: the volume must not begin empty beside a folder that cannot be read. */
async function hasEntry(path: string): Promise<boolean> {
  return (await lstat(path).catch(ignoreMissingPath)) !== undefined;
}
