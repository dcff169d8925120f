/** The volumes that a board would have to create for a pod's claims. */
import type { Node } from "#api/kinds/node.ts";
import { findBestVolume, storageBytes } from "#api/rules/volumes/matching-volume.ts";
import type { NewVolume, UnboundClaims } from "./candidate.ts";

/** Returns the unbound claims that need a new volume on this board, because no free volume matches. */
export function volumesToCreate({ freeVolumes, newVolumes }: UnboundClaims, node: Node): readonly NewVolume[] {
  return newVolumes.filter(
    ({ claim, storageClass }) => findBestVolume(claim, storageClass.metadata.name, freeVolumes, node) === undefined,
  );
}

/** Sums the sizes of the new volumes on the board's data disk. Ignores other disks, whose size is unknown. */
export function bytesToCreate(volumes: readonly NewVolume[]): number {
  return volumes
    .filter(({ storageClass }) => storageClass.parameters?.["path"] === undefined)
    .reduce((sum, { claim }) => sum + storageBytes(claim.spec.resources.requests), 0);
}
