/** Has the board of one claim save it, or tells why that is not done. */
import type { BackedUpClaim } from "../api/kinds/bramble/backup-schedule.ts";
import type { PersistentVolume } from "../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../api/kinds/persistent-volume-claim.ts";
import { formatTime } from "../api/meta/time.ts";
import { restoreRequestOf } from "../api/rules/backup/restoring.ts";
import { copyEmptyAnnotation, copySettingsOf } from "../api/rules/volumes/copy-settings.ts";
import { boardLabel, copyingAnnotation } from "../api/volume-names.ts";
import { objectKey } from "../client/object-cache.ts";
import type { ClaimInBackup, SavedClaim } from "../protocol/backup-catalogue.ts";
import { BackupError, type SnapshotLabels } from "../protocol/backup-jobs.ts";
import { byHandReason, restoringReason } from "./plan.ts";
import type { RepositorySession } from "./repository-session.ts";

export interface ClaimSave {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume | undefined;
  /** Its newest backup so far. */
  readonly last: ClaimInBackup | undefined;
  /** Its entry in the schedule's status, which still tells of a backup that cannot be read at the moment. */
  readonly before: BackedUpClaim | undefined;
  readonly labels: SnapshotLabels;
  readonly pauseMsMax: number;
}

/** `entry` is for the schedule's status; without `saved`, it has the reason. Rejects if it is aborted. */
export async function saveClaim(
  session: RepositorySession,
  order: ClaimSave,
): Promise<{ readonly entry: BackedUpClaim; readonly saved?: SavedClaim }> {
  const { claim, last, labels } = order;
  const { namespace = "", name } = claim.metadata;
  try {
    const { pausedMs, ...taken } = await save(session, order);
    const entry = { namespace, name, time: formatTime(labels.timeMs), bytes: taken.bytes, pausedMs };
    return { entry, saved: { claim: objectKey(claim), ...taken } };
  } catch (thrown) {
    if (!(thrown instanceof BackupError)) throw thrown;
    const { reason } = thrown;
    const remedy = `restore it with \`bramble backup restore claim ${name} -n ${namespace}\`, or annotate it with ${copyEmptyAnnotation}=true`;
    const message = reason === "VolumeEmpty" ? `${thrown.message}: ${remedy}` : thrown.message;
    const before = last && { time: formatTime(last.backup.timeMs), bytes: last.saved.bytes };
    return { entry: { namespace, name, ...before, reason, message } };
  }
}

function save(session: RepositorySession, { claim, volume, last, before, labels, pauseMsMax }: ClaimSave) {
  const { namespace = "", name, annotations } = claim.metadata;
  const copying = annotations?.[copyingAnnotation];
  if (restoreRequestOf(claim) !== undefined)
    throw new BackupError(restoringReason, "it waits for its data from a backup");
  if (copying !== undefined)
    throw new BackupError("ClaimBusy", `it is being copied (${copying}): wait for the end of that`);
  if (volume === undefined)
    throw new BackupError(
      "VolumeMissing",
      "its PersistentVolume is gone, or serves another claim: delete the claim, and restore it",
    );
  const [board, path] = [volume.metadata.labels?.[boardLabel], volume.spec.local?.path];
  if (board === undefined || path === undefined)
    throw new BackupError(byHandReason, "its volume was created by hand: save its data yourself");
  const mayBeEmpty = (last?.saved.files ?? before?.bytes ?? 0) === 0 || copySettingsOf(claim, undefined).mayBeEmpty;
  const target = { claim: { namespace, name }, volume: volume.metadata.name, path };
  return session.use(board, {
    type: "saveClaim",
    ...target,
    labels,
    parent: last?.saved.snapshot ?? null,
    mayBeEmpty,
    pauseMsMax,
  });
}
