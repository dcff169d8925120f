/** This board's jobs for several claims and paths at once: saves them in one pause, and restores paths together. */

import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import pLimit from "p-limit";
import { makeDirectory } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { writableHostPath } from "#capabilities/volumes/contract/host-paths.ts";
import { type DataToPause, NoSpaceError, type VolumeAccess } from "#capabilities/volumes/contract/volume-access.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { isWithin } from "#lib/is-within.ts";
import { BackupError, type GroupMember, type JobOf, type JobResult, type Meet } from "../contract/backup-jobs.ts";
import { readPositionText, requireVolumeDirectory } from "./backup-volumes.ts";
import { inspectPath, removeStagingDirectory, replacePath, stagingDirectory } from "./restic/board-paths.ts";
import { fetchVolume } from "./restic/fetch-volume.ts";
import type { Restic } from "./restic/restic.ts";
import { saveVolumes } from "./restic/save-volume.ts";

type MemberOutcome = JobResult<"saveGroup">["members"][number];

/** Allows one restore at a time, because an aborted one may still be cleaning up. */
const pathRestores = pLimit(1);

/** Saves a group in one pause. One member's failure stops the others only with `needsAll`. Throws `BackupError`. */
export async function saveGroup(
  restic: Restic,
  job: JobOf<"saveGroup">,
  volumes: VolumeAccess,
  meet?: Meet,
): Promise<JobResult<"saveGroup">> {
  const members: MemberOutcome[] = job.members.map(() => ({ type: "leftOut" }));
  const ready = [];
  using kept = new DisposableStack();
  for (const [index, member] of job.members.entries()) {
    try {
      const found = await findMemberDirectory(member, volumes);
      kept.use(volumes.directories.keepInPlace(found.directory));
      ready.push({ ...member, ...found, index });
    } catch (thrown) {
      members[index] = toFailedOutcome(thrown);
    }
  }
  if (job.needsAll && ready.length < members.length) return { members, pausedMs: 0 };
  const toPause = ready.flatMap(listDataToPause);
  const { outcomes, pausedMs, hasMet } = await saveVolumes(restic, ready, {
    ...job,
    meet,
    whilePaused: (lastPass) => volumes.runWhilePaused(toPause, lastPass),
  });
  for (const [{ index, type, directory, origin, position }, outcome] of outcomes) {
    if (outcome instanceof BackupError) {
      members[index] = toFailedOutcome(outcome);
      continue;
    }
    const { hasChanges, ...saved } = outcome;
    if (type === "claim" && hasChanges) await volumes.directories.countStep(directory);
    members[index] = { type: "saved", ...saved, origin, position };
  }
  return { members, pausedMs, hasMet };
}

/** Fetches all paths, then replaces them, keeping their old data aside. Throws `BackupError`. */
export function restorePaths(
  restic: Restic,
  job: JobOf<"restorePaths">,
  volumes: VolumeAccess,
  signal: AbortSignal,
): Promise<JobResult<"restorePaths">> {
  const { directories } = volumes;
  const paths = job.paths.map(({ path }) => path);
  return pathRestores(async () => {
    using hold = await volumes.holdPaths(paths, signal);
    await using clearing = new AsyncDisposableStack();
    const arrived = [];
    for (const chosen of job.paths) {
      const found = await inspectPath(chosen);
      if (found.type === "mountPoint" && chosen.isUsed)
        throw new BackupError(
          "PathInUse",
          `${chosen.path} is a mount point, which cannot be replaced while pods use it: stop the workloads that use it (Compose services with \`bramble compose down\`), then run this again`,
        );
      const place = stagingDirectory(found);
      // A missing parent may belong on a disk that is not mounted. It is created only in place of a pod that waits for
      // the path, and whose message has named that cause.
      if (job.createsParents === true || hold.isAwaited) await makeDirectory(dirname(place), 0o755);
      if (!(await pathExists(dirname(place))))
        throw new BackupError(
          "DiskMissing",
          `${dirname(place)} does not exist on the board: mount the disk, or create it`,
        );
      await removeStagingDirectory(found);
      await (await directories.spaceFor(place)).make(chosen.bytes).catch((thrown: unknown) => {
        throw thrown instanceof NoSpaceError ? new BackupError("DiskFull", thrown.message) : thrown;
      });
      await mkdir(place, 0o700);
      clearing.defer(() => removeStagingDirectory(found));
      arrived.push({ chosen, fetched: await fetchVolume(restic, chosen.snapshot, place, { mayBeFile: true }) });
    }
    signal.throwIfAborted();
    const asides: string[] = [];
    for (const { chosen, fetched } of arrived) {
      // Inspects the path again, because a pod may have created it in the meantime.
      const aside = await replacePath(await inspectPath(chosen), fetched, job.aside);
      if (aside !== undefined) asides.push(aside);
    }
    return { asides };
  });
}

async function findMemberDirectory(
  member: GroupMember,
  volumes: VolumeAccess,
): Promise<{ directory: string; origin?: string | undefined; position?: string | undefined }> {
  if (member.type === "claim") {
    const directory = await requireVolumeDirectory(member, volumes);
    return { directory, position: await readPositionText(directory, volumes) };
  }
  const { real, type, origin } = await inspectPath(member);
  if (type === "missing") throw new BackupError("PathMissing", "the path does not exist");
  return { directory: real, origin };
}

function listDataToPause({ type, path, claim }: GroupMember): DataToPause[] {
  return [...(type === "path" ? [matchOverlappingPaths(path)] : []), ...(claim === undefined ? [] : [claim])];
}

/** Selects the `hostPath` volumes through which a pod may write to the path. */
function matchOverlappingPaths(path: string): DataToPause {
  return (pod, volume) => {
    const written = writableHostPath(pod, volume);
    return written !== undefined && (isWithin(written, path) || isWithin(path, written));
  };
}

function toFailedOutcome(thrown: unknown): MemberOutcome {
  if (thrown instanceof BackupError) return { type: "failed", reason: thrown.reason, message: thrown.message };
  return { type: "failed", reason: "BoardFailed", message: withDiskRemedy(thrown) };
}
