/** Chooses the backup for a claim or a path, and the others that must come from the same one. Pure. */
import { type Backup, containsAllClaims, findGroupInBackup, findSavedClaim } from "../contract/backup-catalogue.ts";

export interface GroupRestore {
  readonly backup: Backup;
  /** The further claims and paths that are restored. */
  readonly others: readonly string[];
  /** The claims and paths of the group that are missing from `backup`. */
  readonly lacking: readonly string[];
}

/**
 * Chooses the newest backup in `history` (newest first) that has `key` and, unless `isFixed`, its whole group.
 * `usedWith` lists the claims that pods use with `key` today. Returns undefined if no backup has `key`.
 */
export function planGroupRestore(
  history: readonly Backup[],
  key: string,
  usedWith: readonly string[],
  isFixed: boolean,
): GroupRestore | undefined {
  const newest = history.find((backup) => findSavedClaim(backup, key) !== undefined);
  if (newest === undefined) return undefined;
  const group = Array.from(new Set([...findGroupInBackup(newest, key), ...usedWith])).sort();
  const everSaved = group.filter((member) => history.some((backup) => findSavedClaim(backup, member) !== undefined));
  const backup = isFixed ? newest : (history.find((each) => containsAllClaims(each, everSaved)) ?? newest);
  const others = group.filter((member) => member !== key);
  return {
    backup,
    others: others.filter((member) => findSavedClaim(backup, member) !== undefined),
    lacking: others.filter((member) => findSavedClaim(backup, member) === undefined),
  };
}
