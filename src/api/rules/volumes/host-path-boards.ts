/**
 * The board of a `hostPath` volume without `nodeAffinity`. Each board would give its pods a directory of its own, so the
 * first pod that starts ties the volume to its board.
 */
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import type { Pod } from "../../kinds/pod.ts";
import { controllerOf } from "../../meta/owner.ts";
import { boardsWithData } from "./reclaiming.ts";

/** Whether pods can write to the volume, and its owner has not said on which boards it is. */
export function isUnplacedHostPath({ spec }: PersistentVolume): boolean {
  const isWritable = spec.accessModes?.some((mode) => mode !== "ReadOnlyMany") === true;
  return spec.hostPath !== undefined && spec.nodeAffinity?.required === undefined && isWritable;
}

/**
 * Whether the volume's pods stay on the boards that have used it. A `ReadWriteMany` volume that is bound without a
 * record of its boards stays free, because its owner may rely on a share that all boards have mounted at its path.
 */
export function isTiedByUse(volume: PersistentVolume): boolean {
  if (!isUnplacedHostPath(volume)) return false;
  const isShared = volume.spec.accessModes?.includes("ReadWriteMany") === true;
  return !isShared || volume.status.phase !== "Bound" || boardsWithData(volume) !== undefined;
}

/** The pods of a DaemonSet are meant to use the directory of each board. */
export function usesEachBoard(pod: Pod): boolean {
  return controllerOf(pod)?.kind === "DaemonSet";
}

/** Whether a container of the pod has been given its volumes. */
export function hasMountedVolumes({ status }: Pod): boolean {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return status.phase === "Running" || containers.some(({ containerID }) => containerID !== undefined);
}

/** The boards that have data of the volume: those that are recorded, and those where these pods have started. */
export function listUsedBoards(volume: PersistentVolume, pods: readonly Pod[]): readonly string[] {
  const started = pods.filter(hasMountedVolumes).flatMap(({ spec }) => spec.nodeName ?? []);
  return [...new Set([...(boardsWithData(volume) ?? []), ...started])].sort();
}
