import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import { createdAnnotation } from "../../../api/volume-names.ts";
import { copyPlanOf } from "./copy-plan.ts";

/** Whether the fleet knows that the volume's directory has existed. An earlier leader records that only with a copy. */
export function wasCreated(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[createdAnnotation] !== undefined || copyPlanOf(volume)?.wasCopied === true;
}
