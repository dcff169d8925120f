/** Tells each board which of the paths that its pods mount are in backups. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import type { BoardPath } from "#capabilities/volumes/contract/host-paths.ts";
import { contentVersion } from "#lib/content-version.ts";
import { isWithin } from "#lib/is-within.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BackupSchedule, backupScheduleResource } from "../contract/backup-schedule.ts";
import { listMountedHostPaths, runsOnEachBoard, type SavedPath, savedPathsKind } from "../contract/saved-paths.ts";

interface PathInBackup extends BoardPath {
  readonly schedule: string;
  readonly time: string;
}

export const savedPathSlices: SliceExtension = ({ informers, touchAll }) => {
  const schedules = informers.for(backupScheduleResource);
  const pods = informers.for(podResource).cache;
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource).cache;
  const volumes = informers.for(persistentVolumeResource).cache;
  schedules.onChange((change) => {
    const before = change.type === "updated" ? listPathsInBackups(change.old) : [];
    if (!sameJson(before, listPathsInBackups(change.object))) touchAll();
  });
  nodes.onChange((change) => {
    if (change.type !== "updated" || isNodeReady(change.old) === isNodeReady(change.object)) return;
    const saved = Array.from(schedules.cache.values()).flatMap(listPathsInBackups);
    if (saved.some(({ board }) => board === change.key)) touchAll();
  });

  function mounts(pod: Pod, { path }: BoardPath): boolean {
    const findVolume = (claim: string) =>
      volumeOfClaim(claims.get(`${pod.metadata.namespace}/${claim}`), (name) => volumes.get(name));
    return listMountedHostPaths(pod, findVolume).some((mounted) => isWithin(mounted, path));
  }

  /** Whether the data is meant for the pod: it was saved on the pod's board, or the pod has come from the other board. */
  function belongsTo(pod: Pod, saved: PathInBackup, board: string): boolean {
    if (!mounts(pod, saved)) return false;
    if (saved.board === board) return true;
    // A further replica has data of its own on its board.
    const staysThere = (other: Pod) =>
      other.spec.nodeName === saved.board && !isTerminating(other) && !isPodFinished(other) && mounts(other, saved);
    return !runsOnEachBoard(pod) && !Array.from(pods.values()).some(staysThere);
  }

  function toSavedPath({ path, board, schedule }: PathInBackup, to: string): SavedPath {
    const other = board === to ? undefined : nodes.cache.get(board);
    return { path, board, schedule, ...(other !== undefined && isNodeReady(other) && { isOnOtherBoard: true }) };
  }

  return {
    objectsFor(board, own) {
      const newestLast = Array.from(schedules.cache.values())
        .flatMap(listPathsInBackups)
        .filter((saved) => own.some((pod) => belongsTo(pod, saved, board)))
        .sort(
          (one, other) =>
            one.time.localeCompare(other.time) || Number(one.board === board) - Number(other.board === board),
        );
      // The result has no times, so that a backup makes no board write its slice.
      const paths = Array.from(new Map(newestLast.map((saved) => [saved.path, toSavedPath(saved, board)])).values());
      if (paths.length === 0) return [];
      paths.sort((one, other) => (one.path < other.path ? -1 : 1));
      const metadata = { name: board, resourceVersion: contentVersion(paths) };
      return [{ apiVersion: "bramble.io/v1", kind: savedPathsKind, metadata, paths }];
    },
  };
};

/** Leaves out the paths that were empty, because nothing is lost with them. */
function listPathsInBackups({ metadata, status }: BackupSchedule): PathInBackup[] {
  return (status.hostPaths ?? []).flatMap(({ board, path, time, bytes = 0 }) =>
    time === undefined || bytes === 0 ? [] : [{ board, path, time, schedule: metadata.name }],
  );
}
