/**
 * Release 0.9.0 saved a board's own volume as a path, if the schedule listed its folder. The claim that has taken the
 * folder over goes on with those backups.
 */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { formerFolderOfNamespace, formerFoldersRoot } from "#api/rules/volumes/former-folders.ts";
import { namePerBoardClaim, ownBoardOf, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import type { BackupScheduleSpec } from "./backup-schedule.ts";
import { findListedRoot, parsePathKey } from "./path-key.ts";

/** Returns `shop/data.shed` for the key of that claim's former folder; undefined for other keys. */
export function claimKeyOfFormerFolder(key: string): string | undefined {
  const place = parsePathKey(key);
  if (place?.path.startsWith(`${formerFoldersRoot}/`) !== true) return undefined;
  const [namespace, volume, ...deeper] = place.path.slice(formerFoldersRoot.length + 1).split("/");
  if (volume === undefined || deeper.length > 0) return undefined;
  return `${namespace}/${namePerBoardClaim(volume, place.board)}`;
}

/** Whether the schedule's `hostPaths` list the claim's former folder. That still asks for a backup of this data. */
export function listsFormerFolder({ hostPaths }: BackupScheduleSpec, claim: PersistentVolumeClaim): boolean {
  const board = ownBoardOf(claim);
  const volume = perBoardVolumeOf(claim);
  if (board === undefined || volume === undefined) return false;
  const path = `${formerFolderOfNamespace(claim.metadata.namespace ?? "")}/${volume}`;
  return findListedRoot(hostPaths, { board, path }) !== undefined;
}
