/** Whether a directory of this board may hold a repository. */
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { ignoreMissing } from "#lib/errors.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { BackupError, type Repository } from "../../contract/backup-jobs.ts";

/**
 * Throws `BackupError` if the repository's parent directory is missing, or if the repository is on the system disk
 * without permission. Both happen when the backup disk is not mounted.
 */
export async function requireRepositoryDisk(repository: Repository, dataDirectory: string): Promise<void> {
  const { address: path, place, allowSystemDisk } = repository;
  // Checks first that the mount responds, because the path may be on a file server.
  await boardMounts.requireAnswer(dirname(path));
  if ((await fileSystemDeviceId(dirname(path))) === undefined)
    throw new BackupError(
      "DiskMissing",
      `${dirname(path)} does not exist for ${place}: mount the disk, or create the directory on it, then run \`bramble backup now\``,
    );
  if (allowSystemDisk || !(await isOnSystemDisk(path, dataDirectory))) return;
  throw new BackupError(
    "DiskMissing",
    `${place} is on the board's own disk: mount the disk for the backups, then back up again (\`bramble backup now\`). If this is intended, allow the board's own disk in the schedule (spec.allowSystemDisk)`,
  );
}

/** Whether the path is on the file system of the board's programs or of its volumes. */
export async function isOnSystemDisk(path: string, dataDirectory: string): Promise<boolean> {
  const device = (await fileSystemDeviceId(path)) ?? (await fileSystemDeviceId(dirname(path)));
  return [
    await fileSystemDeviceId("/"),
    (await fileSystemDeviceId(dataDirectory)) ?? (await fileSystemDeviceId(dirname(dataDirectory))),
  ].includes(device);
}

async function fileSystemDeviceId(path: string): Promise<number | undefined> {
  return (await stat(path).catch(ignoreMissing))?.dev;
}
