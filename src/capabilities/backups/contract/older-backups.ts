/**
 * A fleet that is set up again from its files begins with empty data, and saves that beside the backups of the lost
 * fleet. Whether that data is wanted is a question for a person. Pure.
 */
import { quote } from "shlex";
import { type Backup, findSavedClaim, type SavedClaim } from "./backup-catalogue.ts";
import { parsePathKey } from "./path-key.ts";

/** Finds the data of this name in a backup. A path may have been on a board of another name. */
export function findNamesake(backup: Backup, key: string): SavedClaim | undefined {
  const path = parsePathKey(key)?.path;
  const isSamePath = ({ claim }: SavedClaim) => parsePathKey(claim)?.path === path;
  return findSavedClaim(backup, key) ?? (path === undefined ? undefined : backup.claims.find(isSamePath));
}

/** Finds another fleet's newest backup with data of this name, unless that fleet has gone on since `beganMs`. */
export function findOlderBackup(
  backups: readonly Backup[],
  authority: string,
  key: string,
  beganMs: number,
): Backup | undefined {
  const foreign = backups.filter((backup) => backup.authority !== authority);
  const isRunning = (fleet: string) => foreign.some((each) => each.authority === fleet && each.timeMs > beganMs);
  return foreign.find((backup) => (findNamesake(backup, key)?.files ?? 0) > 0 && !isRunning(backup.authority));
}

export function formatFleetRestoreCommand(repository: string, backup: string): string {
  return `sudo bramble backup restore fleet --repository ${quote(repository)} --password-file FILE --backup ${backup}`;
}
