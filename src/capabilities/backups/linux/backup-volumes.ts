/** This board's volumes in backups: finds their directories, and replaces their content. */
import { readdir } from "node:fs/promises";
import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Agent } from "../../../agent/start-agent.ts";
import { makeDirectories, makeDirectory } from "../../../agent/volumes/make-path.ts";
import { besides, incomingPrefix, isThere, ownPath } from "../../../agent/volumes/own-directory.ts";
import { KeyedMutex } from "../../../lib/keyed-mutex.ts";
import type { VolumeDirectories } from "../../volumes/board/volume-directories.ts";
import { asideName } from "../../volumes/contract/copy-plan.ts";
import { BackupError, type JobOf, type JobResult } from "../contract/backup-jobs.ts";
import { fetchVolume } from "./restic/fetch-volume.ts";
import type { Restic } from "./restic/restic.ts";
import { saveVolume } from "./restic/save-volume.ts";

export interface BackupVolumes extends Pick<Agent, "holdStill"> {
  readonly node: string;
  readonly directories: VolumeDirectories;
  /** Whether a pod of this board has the PersistentVolume, or waits for it. */
  readonly isUsed: (volume: string) => boolean;
}

/** Pods that were stopped for a restore may take this long to end. */
const endingMsMax = 120_000;
const checkMs = 500;
/** A restore that was broken off may still be clearing up when the next one begins. */
const restores = new KeyedMutex();

/** Throws `BackupError`. */
export async function saveClaim(
  restic: Restic,
  job: JobOf<"saveClaim">,
  volumes: BackupVolumes,
): Promise<JobResult<"saveClaim">> {
  const directory = await existingDirectoryOf(job, volumes);
  return saveVolume(restic, directory, { ...job, holdStill: (lastPass) => volumes.holdStill([job.claim], lastPass) });
}

/** Throws `BackupError`. */
export async function existingDirectoryOf(
  job: Pick<JobOf<"saveClaim">, "claim" | "volume" | "path">,
  volumes: BackupVolumes,
): Promise<string> {
  const directory = await directoryOf(job, volumes);
  if (!(await isThere(directory)))
    throw new BackupError(
      "VolumeMissing",
      `its board has no directory ${directory}: start its pod if it is new, or else run \`bramble backup restore claim ${job.claim.name} -n ${job.claim.namespace}\``,
    );
  return directory;
}

/** The volume is unchanged until all of the data is on the disk. Its former data is put aside. Throws `BackupError`. */
export async function restoreClaim(
  restic: Restic,
  job: JobOf<"restoreClaim">,
  volumes: BackupVolumes,
  signal: AbortSignal,
): Promise<JobResult<"restoreClaim">> {
  const directory = await directoryOf(job, volumes);
  const { directories } = volumes;
  const place = besides(directory, incomingPrefix);
  return restores.run(directory, async () => {
    await directories.removeIncoming(place);
    const shortage = await directories.makeSpace(dirname(directory), job.bytes);
    if (shortage !== undefined) throw new BackupError("DiskFull", shortage);
    await makeDirectory(place, 0o700);
    try {
      const fetched = await fetchVolume(restic, job.snapshot, place);
      // A volume without a directory is mounted nowhere, although pods may wait for it.
      if (await isThere(directory)) await untilUnused(job.volume, volumes, signal);
      signal.throwIfAborted();
      const hadData = (await isThere(directory)) && (await readdir(directory)).length > 0;
      const aside = asideName(directory, { board: volumes.node, epoch: job.aside });
      await directories.replaceAside(directory, fetched, hadData ? aside : undefined);
      return { hadData };
    } finally {
      await directories.removeIncoming(place);
    }
  });
}

async function directoryOf(
  job: { readonly volume: string; readonly path: string },
  { directories }: BackupVolumes,
): Promise<string> {
  const { volumesDirectory } = directories;
  const directory = ownPath(job, volumesDirectory);
  if (directory === undefined)
    throw new BackupError("CreatedByHand", "its volume was created by hand: copy its data yourself");
  await makeDirectories(volumesDirectory, 0o700);
  await directories.calls.requireAnswer(dirname(directory));
  if (!(await isThere(dirname(directory))))
    throw new BackupError("DiskMissing", `${dirname(directory)} does not exist on its board: mount the disk`);
  await directories.settle(directory);
  return directory;
}

async function untilUnused(volume: string, { isUsed }: BackupVolumes, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; isUsed(volume); waitedMs += checkMs) {
    if (waitedMs >= endingMsMax) throw new BackupError("VolumeInUse", "a pod still uses its volume: delete the pod");
    await pause(checkMs, undefined, { signal });
  }
}
