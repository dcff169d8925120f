/** Finds the volume that serves a claim. */
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import { isReservedFor } from "./matching-volume.ts";

/**
 * The volume that the claim names, provided that its `claimRef` names this very claim. Never look a volume up by
 * `spec.volumeName` alone: the claim's author may write any name there, also that of another namespace's volume.
 */
export function volumeOfClaim(
  claim: PersistentVolumeClaim | undefined,
  volumeNamed: (name: string) => PersistentVolume | undefined,
): PersistentVolume | undefined {
  if (claim?.spec.volumeName === undefined) return undefined;
  const volume = volumeNamed(claim.spec.volumeName);
  return volume !== undefined && isReservedFor(volume, claim) ? volume : undefined;
}

/** Why a volume that exists does not serve the claim that names it. The other claim's name is not for this reader. */
export function notServedText({ metadata, spec }: PersistentVolumeClaim, volume: PersistentVolume): string {
  const { claimRef } = volume.spec;
  const subject = `persistentvolume "${spec.volumeName}"`;
  if (claimRef === undefined) return `${subject} is not bound to the claim "${metadata.name}" yet`;
  if (claimRef.namespace !== metadata.namespace || claimRef.name !== metadata.name)
    return `${subject} belongs to another claim than "${metadata.name}"`;
  return `${subject} belongs to an earlier claim "${metadata.name}": to bind it to this one, remove its spec.claimRef.uid`;
}
