/** The annotations under `bramble.io/` that users set on Nodes. A board that replaces another keeps them. */
import { imageAnnotationsOfNodes } from "#capabilities/images/contract/image-settings.ts";
import { alertDelayAnnotation } from "#capabilities/sites/contract/alert-delay.ts";
import { volumeDisksAnnotation } from "#capabilities/volumes/contract/volume-names.ts";

export const ownerAnnotations: readonly string[] = [
  ...imageAnnotationsOfNodes,
  alertDelayAnnotation,
  volumeDisksAnnotation,
];
