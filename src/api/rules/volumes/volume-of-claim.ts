/** Finds the volume that serves a claim. */
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import { isReservedFor } from "./matching-volume.ts";

/**
 * Returns the volume that the claim names, if the volume's `claimRef` names this claim. Never look a volume up by
 * `spec.volumeName` alone: the claim's author may write any name there, even that of another namespace's volume.
 */
export function volumeOfClaim(
  claim: PersistentVolumeClaim | undefined,
  volumeNamed: (name: string) => PersistentVolume | undefined,
): PersistentVolume | undefined {
  if (claim?.spec.volumeName === undefined) return undefined;
  const volume = volumeNamed(claim.spec.volumeName);
  return volume !== undefined && isReservedFor(volume, claim) ? volume : undefined;
}

/** Explains why an existing volume does not serve the claim. The text must not reveal the other claim's name. */
export function explainUnboundClaim({ metadata, spec }: PersistentVolumeClaim, volume: PersistentVolume): string {
  const { claimRef } = volume.spec;
  const subject = `persistentvolume "${spec.volumeName}"`;
  if (claimRef === undefined) return `${subject} is not bound to the claim "${metadata.name}" yet`;
  if (claimRef.namespace !== metadata.namespace || claimRef.name !== metadata.name)
    return `${subject} belongs to another claim than "${metadata.name}"`;
  return `${subject} belongs to an earlier claim "${metadata.name}": to bind it to this one, remove its spec.claimRef.uid`;
}
