import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import { copyPlanOf } from "./copy-plan.ts";
import { createdAnnotation } from "./volume-names.ts";

/** Whether the fleet knows that the volume's directory has existed. An earlier leader records that only with a copy. */
export function wasCreated(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[createdAnnotation] !== undefined || copyPlanOf(volume)?.wasCopied === true;
}
