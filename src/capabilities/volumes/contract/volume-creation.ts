import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { getCopyPlan } from "./copy-plan.ts";
import { createdAnnotation } from "./volume-names.ts";

/** Whether the volume's directory is known to have existed: it is recorded as created, or was copied. */
export function hadDirectory(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[createdAnnotation] !== undefined || getCopyPlan(volume)?.wasCopied === true;
}
