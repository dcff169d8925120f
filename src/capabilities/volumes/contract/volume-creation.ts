import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import { copyPlanOf } from "./copy-plan.ts";
import { createdAnnotation } from "./volume-names.ts";

/** Whether the fleet has recorded that the volume's directory existed. Earlier leaders record that only with a copy. */
export function hadDirectory(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[createdAnnotation] !== undefined || copyPlanOf(volume)?.wasCopied === true;
}
