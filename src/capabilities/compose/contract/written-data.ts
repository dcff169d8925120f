/** Names the lasting data that a pod writes, so that the converter and the leader agree on which services share some. */
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";
import { listCommonData } from "#capabilities/volumes/contract/written-data.ts";
import { imageVolumePrefix } from "./image-volumes.ts";

/** Leaves out the claims of an image's `VOLUME`s. The leader adds them, and gives each to one service and its borrowers. */
export function listWrittenVolumes(template: PodTemplateSpec): readonly Volume[] {
  return listWrittenData(template).filter(({ name }) => !name.startsWith(imageVolumePrefix));
}

/** Lists the volumes to which `one` and `other` both write, as `one` has them. */
export function listCommonVolumes(one: PodTemplateSpec, other: PodTemplateSpec): readonly Volume[] {
  return listCommonData(listWrittenVolumes(one), listWrittenVolumes(other));
}
