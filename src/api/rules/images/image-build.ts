import { z } from "zod";
import { digestPattern, imageOrigins } from "./image-name.ts";

export const digestSchema = z.string().regex(digestPattern, "must be sha256: and 64 hex digits");

/** One build of an image, named by its manifest or by the index of its manifests. */
export const imageBuildSchema = z.object({
  origin: z.enum(imageOrigins),
  digest: digestSchema,
  /** The size in bytes of the image's manifest or index. */
  size: z.int().positive(),
});
export type ImageBuild = z.infer<typeof imageBuildSchema>;
