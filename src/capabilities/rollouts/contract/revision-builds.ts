/** The builds that a revision ran, so that an undo returns to them although their tags have moved. */
import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { imageOrigins } from "#api/rules/images/image-name.ts";

/** Set by the fleet on a revision that has passed its rollout: the ImagePins of its pods. */
export const buildsAnnotation = "bramble.io/builds";

const buildSchema = z.object({
  /** The name of the ImagePin. */
  pin: z.string(),
  spec: z.object({
    image: z.string(),
    origin: z.enum(imageOrigins),
    digest: digestSchema,
    size: z.number(),
    architectures: z.array(z.string()).optional(),
  }),
});
export type Build = z.infer<typeof buildSchema>;

export const revisionBuilds = defineJsonAnnotation(buildsAnnotation, z.array(buildSchema));
