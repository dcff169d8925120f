import type { z } from "zod";
import { quantitySchema } from "../meta/quantity.ts";
import { define, definitionPrefix, mapList, mapOf, requiredText, text } from "../meta/schema.ts";

const prefix = definitionPrefix.core;

/** Amounts by resource name: `cpu`, `memory`, `pods`. */
const resourceListSchema = mapOf(quantitySchema);
export const resourceList = resourceListSchema.optional();
export type ResourceList = z.infer<typeof resourceListSchema>;

export const resourceRequirementsSchema = define(
  `${prefix}.ResourceRequirements`,
  "A container's resource requests and limits.",
  {
    limits: resourceList,
    requests: resourceList,
    claims: mapList(
      define(`${prefix}.ResourceClaim`, "One of the pod's claims.", { name: requiredText, request: text }),
      "name",
    ).optional(),
  },
  {
    limits: "The most that the container may use.",
    requests:
      "The container's reserved resources; they count against its board's capacity. In a pod they default to the limits.",
  },
);
export type ResourceRequirements = z.infer<typeof resourceRequirementsSchema>;

export const volumeResourceRequirementsSchema = define(
  `${prefix}.VolumeResourceRequirements`,
  "How large a volume must be at least and may be at most.",
  { limits: resourceList, requests: resourceList },
  { requests: "The least the volume must hold, as `storage`." },
);

export const containerResizePolicySchema = define(
  `${prefix}.ContainerResizePolicy`,
  "What a change of a resource means for a running container.",
  { resourceName: requiredText, restartPolicy: requiredText },
);
