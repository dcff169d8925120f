import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { getCopyPlan } from "./copy-plan.ts";
import { createdAnnotation } from "./volume-names.ts";

/** Whether the volume's directory is recorded as created. Earlier releases record that only for copied volumes. */
export function hadDirectory(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[createdAnnotation] !== undefined || getCopyPlan(volume)?.wasCopied === true;
}
