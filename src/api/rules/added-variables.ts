/** Variables that some boards get without a change of the template. Admission counts them as a part of the pod. */

import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "../meta/json-annotation.ts";

/**
 * Set by `bramble values set` on a workload, and by the fleet on pods with stamped values: keys of ConfigMaps and
 * Secrets that replace or add a variable of a container.
 */
export const addedVariablesAnnotation = "bramble.io/added-variables";

export const addedSourcesSchema = z.array(
  z.object({ container: z.string(), kind: z.enum(["ConfigMap", "Secret"]), name: z.string(), key: z.string() }),
);
export type AddedSource = z.infer<typeof addedSourcesSchema>[number];

export const addedVariables = defineJsonAnnotation(addedVariablesAnnotation, addedSourcesSchema);

export function listAddedSources(object: AnnotatedObject): readonly AddedSource[] {
  return addedVariables.read(object).value ?? [];
}
