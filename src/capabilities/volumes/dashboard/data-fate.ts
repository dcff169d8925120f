/** Says what happens to a volume's data when its claim is deleted. Pure. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { shortDuration } from "#api/printing.ts";
import { reclaimActionOf } from "#api/rules/volumes/reclaiming.ts";
import { boardLabel } from "#api/volume-names.ts";
import { trashRetentionMs } from "../contract/trash-time.ts";

/** `volume` is undefined for a user who may not read it. */
export function describeDataFate(volume: PersistentVolume | undefined): string {
  if (volume === undefined)
    return "Its data goes to its board's trash for a while, unless its StorageClass retains it or keeps no trash.";
  const isReclaimed =
    volume.metadata.labels?.[boardLabel] === undefined
      ? reclaimActionOf(volume) !== undefined
      : volume.spec.persistentVolumeReclaimPolicy === "Delete";
  return isReclaimed ? describeTrashing(volume) : `Its data stays in the retained volume ${volume.metadata.name}.`;
}

export function describeTrashing(volume: PersistentVolume): string {
  const keepMs = trashRetentionMs(volume);
  if (keepMs === 0) return "Its data is removed at once and for good, because its StorageClass keeps no trash.";
  const board = volume.metadata.labels?.[boardLabel] ?? "its board";
  return `Its data goes to the trash of ${board} for ${shortDuration(keepMs)}, or until the disk needs the space.`;
}
