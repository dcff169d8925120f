/** This board's volumes in backups: finds their directories, and replaces their content. */

import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { makeDirectory, siblingPath } from "#agent/volumes/make-path.ts";
import { listDirectory, pathExists } from "#agent/volumes/path-exists.ts";
import { oldDataName } from "#capabilities/volumes/contract/copy-plan.ts";
import { incomingPrefix } from "#capabilities/volumes/contract/directory-names.ts";
import { formatPosition, isAhead, parsePosition } from "#capabilities/volumes/contract/position.ts";
import { NoSpaceError, type VolumeAccess, type VolumePlace } from "#capabilities/volumes/contract/volume-access.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { BackupError, type JobOf, type JobResult, type Meet } from "../contract/backup-jobs.ts";
import { fetchVolume } from "./restic/fetch-volume.ts";
import type { Restic } from "./restic/restic.ts";
import { saveVolume } from "./restic/save-volume.ts";

/** Pods that were stopped for a restore may take this long to end. */
const endingMsMax = 120_000;
const checkMs = 500;
/** Allows one restore at a time in each directory, because an aborted one may still be cleaning up. */
const restores = new KeyedMutex();

/** Saves one claim's volume as a restic snapshot. Throws `BackupError`. */
export async function saveClaim(
  restic: Restic,
  job: JobOf<"saveClaim">,
  volumes: VolumeAccess,
): Promise<JobResult<"saveClaim">> {
  const directory = await requireVolumeDirectory(job, volumes);
  using _kept = volumes.directories.keepInPlace(directory);
  const position = await readPositionText(directory, volumes);
  const { hasChanges, ...saved } = await saveVolume(restic, directory, {
    ...job,
    whilePaused: (lastPass) => volumes.runWhilePaused([job.claim], lastPass),
  });
  if (hasChanges) await volumes.directories.countStep(directory);
  return { ...saved, position };
}

/** Call this before the first pass: the backup then has all the data of that position. */
export async function readPositionText(directory: string, { directories }: VolumeAccess): Promise<string | undefined> {
  const position = await directories.positionOf(directory);
  return position && formatPosition(position);
}

/** Returns the volume's directory. Throws `BackupError` if it does not exist. */
export async function requireVolumeDirectory(
  job: Pick<JobOf<"saveClaim">, "claim" | "volume" | "path">,
  volumes: VolumeAccess,
): Promise<string> {
  const directory = await resolveVolumeDirectory(job, volumes);
  if (!(await pathExists(directory)))
    throw new BackupError(
      "VolumeMissing",
      `its board has no directory ${directory}: start its pod if it is new, or else run \`bramble backup restore claim ${job.claim.name} -n ${job.claim.namespace}\``,
    );
  return directory;
}

/** Restores a snapshot into the volume's directory. The old data is kept under another name. Throws `BackupError`. */
export async function restoreClaim(
  restic: Restic,
  job: JobOf<"restoreClaim">,
  { node, volumes }: { readonly node: string; readonly volumes: VolumeAccess },
  signal: AbortSignal,
  askLeader?: Meet,
): Promise<JobResult<"restoreClaim">> {
  const directory = await resolveVolumeDirectory(job, volumes);
  const { directories } = volumes;
  const place = siblingPath(directory, incomingPrefix);
  const position = parsePosition(job.position ?? "");
  const hasData = async () => (await listDirectory(directory)).length > 0;
  const aside = oldDataName(directory, { board: node, epoch: job.aside });
  return restores.run(directory, async () => {
    const isRepeated = job.asksFirst === true && (await pathExists(aside));
    // A power cut between the two renames leaves no directory.
    if (isRepeated && (await hasData())) return { hadData: true };
    if (job.keepsNewer === true && (await hasData()) && !isAhead(position, await directories.positionOf(directory)))
      return { hadData: false, isKept: true };
    await directories.removeIncoming(place);
    // restic writes by itself, so the space is made beforehand, but only for a backup that this board can read.
    const readSnapshot = () => restic.run(["cat", "snapshot", "--no-lock", job.snapshot]);
    const space = await directories.spaceFor(directory);
    await space.make(job.bytes, readSnapshot).catch((thrown: unknown) => {
      throw thrown instanceof NoSpaceError ? new BackupError("DiskFull", thrown.message) : thrown;
    });
    await makeDirectory(place, 0o700);
    try {
      const fetched = await fetchVolume(restic, job.snapshot, place);
      // Waits for pods to end only if the directory exists. Otherwise no pod can have mounted it.
      if (await pathExists(directory)) await waitUntilUnused(job.volume, volumes, signal);
      signal.throwIfAborted();
      await askLeader?.();
      const hadData = await hasData();
      await directories.replaceAside(directory, fetched, hadData ? aside : undefined, position);
      return { hadData: hadData || isRepeated };
    } finally {
      await directories.removeIncoming(place);
    }
  });
}

async function resolveVolumeDirectory(place: VolumePlace, { directories }: VolumeAccess): Promise<string> {
  const directory = directories.directoryOf(place);
  if (directory === undefined)
    throw new BackupError("CreatedByHand", "its volume was created by hand: copy its data yourself");
  if (!(await directories.open(directory)))
    throw new BackupError("DiskMissing", `${dirname(directory)} does not exist on its board: mount the disk`);
  return directory;
}

async function waitUntilUnused(volume: string, volumes: VolumeAccess, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; await volumes.isMounted(volume); waitedMs += checkMs) {
    if (waitedMs >= endingMsMax) throw new BackupError("VolumeInUse", "a pod still uses its volume: delete the pod");
    await pause(checkMs, undefined, { signal });
  }
}
