/** For each claim without a volume, the board must have a free one that fits, or be able to get a new one. */
import type { Node } from "../../api/kinds/node.ts";
import { diskBytes } from "../../api/rules/volumes/matching-volume.ts";
import { allowsNode } from "../../api/rules/volumes/volume-board.ts";
import { localProvisioner } from "../../api/volume-names.ts";
import type { Candidate, Filter, NewVolume, Placement } from "../candidate.ts";
import { bytesToCreate, volumesToCreate } from "../new-volumes.ts";

export const volumesAvailable: Filter = {
  name: "volumes-available",
  check: (placement, candidate) => findVolumeProblems(placement, candidate) === undefined,
  explain: (placement, candidate) => findVolumeProblems(placement, candidate) ?? [],
};

function findVolumeProblems({ unbound }: Placement, { node }: Candidate): readonly string[] | undefined {
  if (unbound === undefined) return undefined;
  const toCreate = volumesToCreate(unbound, node);
  if (!toCreate.every((volume) => canProvision(volume, node)))
    return ["node(s) didn't find available persistent volumes to bind"];
  return bytesToCreate(toCreate) > diskBytes(node) ? ["node(s) did not have enough free storage"] : undefined;
}

/** Whether Bramble can create the volume on the board. It provisions only directories, not block volumes. */
function canProvision({ claim, storageClass }: NewVolume, node: Node): boolean {
  if (storageClass.provisioner !== localProvisioner || claim.spec.volumeMode === "Block") return false;
  return allowsNode(storageClass, node);
}
