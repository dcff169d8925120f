/** Decides which claims and paths are in backups. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { boardLabel } from "#api/volume-names.ts";
import { type BoardPath, findManualVolumePaths } from "#capabilities/volumes/contract/host-paths.ts";
import { asideOfAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { formerFolderOfClaim } from "#migrations/contract/former-folders.ts";
import type { BackedUpSource, BackupSchedule, BackupScheduleSpec } from "./backup-schedule.ts";
import { findListedRoot } from "./path-key.ts";
import { statusEntriesByKey } from "./source-entries.ts";

/** Whether the claim is for an ephemeral volume or for replaced data. Backups and restores skip such claims. */
export function isTemporaryClaim(claim: PersistentVolumeClaim): boolean {
  return controllerOf(claim)?.kind === "Pod" || claim.metadata.annotations?.[asideOfAnnotation] !== undefined;
}

export function isSelectedForBackup(spec: BackupScheduleSpec, claim: PersistentVolumeClaim): boolean {
  const { claims } = spec;
  const { namespace = "", labels } = claim.metadata;
  const isChosen =
    (claims?.namespaces?.includes(namespace) ?? true) &&
    (claims?.selector === undefined || matchesLabelSelector(claims.selector, labels));
  return !isTemporaryClaim(claim) && !isExcluded(spec, claim) && (isChosen || listsFormerFolder(spec, claim));
}

/** The name of a global service's volume stands for its claims on all boards. */
function isExcluded({ exclude = [] }: BackupScheduleSpec, claim: PersistentVolumeClaim): boolean {
  const { namespace, name } = claim.metadata;
  return [name, perBoardVolumeOf(claim) ?? name].some((each) => exclude.includes(`${namespace}/${each}`));
}

/** Whether the schedule saves a folder to which a pod of the namespace writes. An NFS server counts as a board here. */
export function isPathSelected(spec: BackupScheduleSpec, place: BoardPath, namespace: string): boolean {
  if (findListedRoot(spec.exclude, place) !== undefined) return false;
  return (spec.claims?.namespaces?.includes(namespace) ?? true) || findListedRoot(spec.hostPaths, place) !== undefined;
}

/** The time of the claim's newest backup, not counting backups on the system disk of the claim's own board. */
export function lastClaimBackupTime(
  { metadata: { namespace, name } }: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  pods: Iterable<Pod>,
  schedules: readonly BackupSchedule[],
): string | undefined {
  const times = (volume === undefined ? [] : findManualVolumePaths(volume, pods)).map((place) =>
    lastPathBackupTime(place, schedules),
  );
  // A manually created volume counts as backed up only as recently as the oldest of its paths.
  if (times.length > 0) return times.includes(undefined) ? undefined : times.sort()[0];
  return newestBackupTime(volume?.metadata.labels?.[boardLabel], schedules, (status) =>
    statusEntriesByKey(status).get(`${namespace}/${name}`),
  );
}

/** The time of the path's newest backup, not counting backups on the system disk of the path's own board. */
export function lastPathBackupTime(
  { board, path }: BoardPath,
  schedules: readonly BackupSchedule[],
): string | undefined {
  return newestBackupTime(board, schedules, ({ hostPaths }) =>
    hostPaths?.find((entry) => entry.board === board && entry.path === path),
  );
}

function newestBackupTime(
  board: string | undefined,
  schedules: readonly BackupSchedule[],
  entryIn: (status: BackupSchedule["status"]) => BackedUpSource | undefined,
): string | undefined {
  const times = schedules.flatMap(({ spec, status }) => {
    const sharesDisk = spec.allowSystemDisk === true && spec.board === board;
    return sharesDisk ? [] : (entryIn(status)?.time ?? []);
  });
  return times.sort().at(-1);
}

/** Whether the schedule's `hostPaths` list the folder that the claim has taken over. That asks for a backup of its data. */
export function listsFormerFolder({ hostPaths }: BackupScheduleSpec, claim: PersistentVolumeClaim): boolean {
  const folder = formerFolderOfClaim(claim);
  return folder !== undefined && findListedRoot(hostPaths, folder) !== undefined;
}
