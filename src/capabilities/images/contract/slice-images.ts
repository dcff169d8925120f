/** The schemas of ImagePins and LoadedImages in a slice. A board gets those that its pods use or that it stores. */
import { z } from "zod";
import { imageBuildSchema } from "#api/rules/images/image-build.ts";

export const slicePinSchema = z.object({ spec: imageBuildSchema });

const sliceBuildSchema = imageBuildSchema.omit({ origin: true }).extend({ holders: z.array(z.string()) });
export type SliceBuild = z.infer<typeof sliceBuildSchema>;

export const sliceImageSchema = z.object({
  spec: z.object({
    image: z.string(),
    /** The image's builds, newest first. */
    builds: z.array(sliceBuildSchema).min(1),
    keepers: z.array(z.string()),
  }),
});
export type SliceImage = z.infer<typeof sliceImageSchema>["spec"];
