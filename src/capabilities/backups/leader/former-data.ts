/**
 * Finds the backups of data that a claim or path had before it was recreated or emptied, as on a reflashed board. The
 * last backup of such former data does not expire, up to a limit of `formerBackupsMax` for each claim or path. Pure.
 */
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { parseTime } from "#api/meta/time.ts";
import { isAtLeast, parsePosition } from "#capabilities/volumes/contract/position.ts";
import { startedEmptyAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { type Backup, findSavedClaim } from "../contract/backup-catalogue.ts";

/** Limits the backups kept for former data. Otherwise, recreating a claim daily would keep every backup. */
const formerBackupsMax = 7;

/** A text that changes whenever the claim is recreated or starts empty. */
export function claimDataId({ metadata: { uid = "", annotations } }: PersistentVolumeClaim): string {
  return `${uid.slice(0, 8)}${annotations?.[startedEmptyAnnotation] ?? ""}`.replaceAll(/\W/g, "");
}

/**
 * Finds the last backup from before each time that a claim or path was recreated or emptied, newest first. `own` has
 * the schedule's backups, newest first. `claim` is undefined for a path, whose board reports its origin with each
 * backup.
 */
export function findBackupsOfFormerData(
  own: readonly Backup[],
  key: string,
  claim: PersistentVolumeClaim | undefined,
): Backup[] {
  // The backups of a folder that the claim has taken over are not former data: the claim goes on with it.
  const history = own.filter((backup) => findSavedClaim(backup, key)?.claim === key);
  const [newest] = history;
  const present = claim === undefined ? newest && findSavedClaim(newest, key)?.origin : claimDataId(claim);
  const { annotations, creationTimestamp } = claim?.metadata ?? {};
  const beganMs = parseTime(annotations?.[startedEmptyAnnotation] ?? creationTimestamp ?? "") ?? 0;
  // If a backup records no origin, its time decides which data it has.
  const dataIdInBackup = (backup: Backup) =>
    findSavedClaim(backup, key)?.origin ?? (backup.timeMs < beganMs ? "" : present);
  const positionIn = (backup: Backup) => parsePosition(findSavedClaim(backup, key)?.position ?? "");
  const ofPresent = history.filter((backup) => dataIdInBackup(backup) === present).map(positionIn);
  // A claim that has come back from the trash, or from this backup, is a new object with the same data.
  const isContinued = (backup: Backup) => ofPresent.some((position) => isAtLeast(position, positionIn(backup)));
  const former = history.filter(
    (backup) => dataIdInBackup(backup) !== present && findSavedClaim(backup, key)?.files !== 0 && !isContinued(backup),
  );
  return Array.from(Map.groupBy(former, dataIdInBackup).values())
    .flatMap((backups) => backups.slice(0, 1))
    .slice(0, formerBackupsMax);
}
