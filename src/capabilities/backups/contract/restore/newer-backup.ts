/**
 * A group comes from the last backup that has all of it. While one of its boards is away, that backup gets older, although
 * the other members are saved every night. Only a person can choose between the two. Pure.
 */
import { formatTime } from "#api/meta/time.ts";
import { type Backup, findSavedClaim } from "../backup-catalogue.ts";

/** `history` is sorted newest first. Returns undefined unless one before `chosen` has data of a key. */
export function describeNewerBackup(
  history: readonly Backup[],
  chosen: Backup,
  keys: readonly string[],
): string | undefined {
  const listSaved = (backup: Backup) => keys.filter((key) => (findSavedClaim(backup, key)?.files ?? 0) > 0);
  const newer = history.slice(0, Math.max(0, history.indexOf(chosen))).find((each) => listSaved(each).length > 0);
  if (newer === undefined) return undefined;
  return `the backup ${newer.id} of ${formatTime(newer.timeMs)} has newer data of ${listSaved(newer).join(", ")}, but not all that belongs with it, so the data of ${formatTime(chosen.timeMs)} is restored`;
}

export const newerBackupRemedy = "To get the newer data, restore that claim or path with --only and that --backup";
