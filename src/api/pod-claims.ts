/** The PersistentVolumeClaims of a pod: those that it names, and those that the fleet makes for its ephemeral volumes. */

import type { PersistentVolumeClaim } from "./kinds/persistent-volume-claim.ts";
import type { Pod } from "./kinds/pod.ts";
import type { Volume } from "./kinds/volume.ts";
import { controllerOf } from "./meta/owner.ts";
import { boardOfPod } from "./rules/daemon-set/board-of-pod.ts";
import { namePerBoardClaim, readPerBoardVolumes } from "./rules/volumes/per-board-claims.ts";

export interface PodClaim {
  readonly name: string;
  readonly readOnly: boolean;
  /** Whether the claim is created for this pod and deleted with it. */
  readonly isEphemeral: boolean;
}

/** Returns the claim that a pod's volume uses, or undefined for other volume types. */
export function claimOfVolume(pod: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): PodClaim | undefined {
  if (persistentVolumeClaim !== undefined) {
    const { claimName, readOnly = false } = persistentVolumeClaim;
    return { name: claimName, readOnly, isEphemeral: false };
  }
  if (ephemeral === undefined) return undefined;
  return { name: `${pod.metadata.name}-${name}`, readOnly: false, isEphemeral: true };
}

export function claimsOfPod(pod: Pod): readonly PodClaim[] {
  return (pod.spec.volumes ?? []).flatMap((volume) => claimOfVolume(pod, volume) ?? []);
}

/** Lists the claims that the leader creates for a DaemonSet's pod, if its board lacks them. */
export function listPerBoardClaims(pod: Pod): readonly string[] {
  return Array.from(readPerBoardVolumes(pod.metadata).keys(), (name) => namePerBoardClaim(name, boardOfPod(pod) ?? ""));
}

/** The name prefix of the pod volumes that the leader adds for `volumes_from` of a Compose file. */
export const borrowedVolumePrefix = "bramble-borrowed-";

/** Whether the pod would be the one pod of a `ReadWriteOncePod` claim. A pod that only borrows the claim runs beside that one. */
export function holdsClaim(pod: Pod, claim: string): boolean {
  return (pod.spec.volumes ?? []).some(
    (volume) => claimOfVolume(pod, volume)?.name === claim && !volume.name.startsWith(borrowedVolumePrefix),
  );
}

/** Returns an error message if the claim of an ephemeral volume is not owned by the pod. */
export function findClaimOwnerProblem(
  pod: Pod,
  { isEphemeral }: PodClaim,
  claim: PersistentVolumeClaim,
): string | undefined {
  if (!isEphemeral || controllerOf(claim)?.uid === pod.metadata.uid) return undefined;
  const { namespace, name } = claim.metadata;
  return `PVC ${namespace}/${name} was not created for pod ${namespace}/${pod.metadata.name} (pod is not owner)`;
}
