/**
 * For each claim without a volume, the board must have a free one that fits, or be able to get a new one. Once one pod of
 * the claim has a board, the others follow it.
 */
import type { Node } from "#api/kinds/node.ts";
import { diskBytes, findBestVolume } from "#api/rules/volumes/matching-volume.ts";
import { allowsNode } from "#api/rules/volumes/volume-board.ts";
import { localProvisioner } from "#api/volume-names.ts";
import type { Candidate, Filter, NewVolume, Placement, UnboundClaims } from "../candidate.ts";
import { bytesToCreate, volumesToCreate } from "../new-volumes.ts";

export const volumesAvailable: Filter = {
  name: "volumes-available",
  check: (placement, candidate) => findVolumeProblems(placement, candidate) === undefined,
  explain: (placement, candidate) => findVolumeProblems(placement, candidate) ?? [],
};

function findVolumeProblems({ unbound }: Placement, { node }: Candidate): readonly string[] | undefined {
  if (unbound === undefined) return undefined;
  const elsewhere = unbound.newVolumes.find((volume) => goesElsewhere(volume, unbound, node));
  if (elsewhere !== undefined) {
    const { claim, chosenBoards = [] } = elsewhere;
    return [`node(s) can't use the claim "${claim.metadata.name}", whose volume goes to ${chosenBoards.join(" or ")}`];
  }
  const toCreate = volumesToCreate(unbound, node);
  if (!toCreate.every((volume) => canProvision(volume, node)))
    return ["node(s) didn't find available persistent volumes to bind"];
  return bytesToCreate(toCreate) > diskBytes(node) ? ["node(s) did not have enough free storage"] : undefined;
}

/** Whether the claim may get its volume on another board. A directory of an NFS server serves all boards. */
function goesElsewhere(
  { claim, storageClass, chosenBoards = [] }: NewVolume,
  { freeVolumes }: UnboundClaims,
  node: Node,
): boolean {
  if (chosenBoards.every((board) => board === node.metadata.name)) return false;
  const best = findBestVolume(claim, storageClass.metadata.name, freeVolumes, undefined);
  return best?.spec.nfs === undefined || best.spec.nodeAffinity !== undefined;
}

/** Whether Bramble can create the volume on the board. It provisions only directories, not block volumes. */
function canProvision({ claim, storageClass }: NewVolume, node: Node): boolean {
  if (storageClass.provisioner !== localProvisioner || claim.spec.volumeMode === "Block") return false;
  return allowsNode(storageClass, node);
}
