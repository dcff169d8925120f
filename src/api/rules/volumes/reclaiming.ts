/** Decides how boards clean up the data of a released volume whose PersistentVolume still exists. */
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import { usedOnAnnotation } from "../../volume-names.ts";

/** As in Kubernetes, the Delete policy removes a hostPath only below /tmp. */
const temporaryPath = /^\/tmp\/./;

/** Returns how to reclaim a volume: `empty` deletes its files, `remove` also its directory; undefined keeps the data. */
export function reclaimActionOf({ spec }: PersistentVolume): "empty" | "remove" | undefined {
  const { persistentVolumeReclaimPolicy: policy, volumeMode, hostPath, local, nfs } = spec;
  if (policy === "Recycle") return volumeMode === "Block" || !(hostPath ?? local ?? nfs) ? undefined : "empty";
  return policy === "Delete" && temporaryPath.test(hostPath?.path ?? "") ? "remove" : undefined;
}

/** The boards whose pods have used the volume, and which have not reclaimed it since. Undefined if that is unknown. */
export function boardsWithData({ metadata }: PersistentVolume): readonly string[] | undefined {
  const text = metadata.annotations?.[usedOnAnnotation];
  return text?.split(",").filter((board) => board !== "");
}

/** The boards that have to reclaim the volume now. */
export function boardsToReclaim(volume: PersistentVolume): readonly string[] {
  const isDue = volume.status.phase === "Released" && volume.metadata.deletionTimestamp === undefined;
  return isDue && reclaimActionOf(volume) !== undefined ? (boardsWithData(volume) ?? []) : [];
}

/** Whether the data of a volume that serves no claim is kept, and not on its way to the trash. */
export function staysWithoutClaim({ spec }: PersistentVolume): boolean {
  return spec.persistentVolumeReclaimPolicy === "Retain" || spec.claimRef?.uid === undefined;
}
