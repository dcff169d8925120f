/** One build of an image, and the boards that can run it. */
import { z } from "zod";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { digestPattern, imageOrigins } from "../../../api/rules/images/image-name.ts";
import { ownValue } from "../../../lib/own-value.ts";

export const digestSchema = z.string().regex(digestPattern, "must be sha256: and 64 hex digits");

/** By its manifest, or by the index of its manifests. */
export const imageBuildSchema = z.object({
  origin: z.enum(imageOrigins),
  digest: digestSchema,
  /** Of that document. */
  size: z.int().positive(),
});
export type ImageBuild = z.infer<typeof imageBuildSchema>;

/** With "true" on a pod, its images are taken for any board: for emulators, and images that name a wrong architecture. */
export const anyArchitectureAnnotation = "bramble.io/any-architecture";

export function takesAnyArchitecture({ metadata }: Pick<ApiObject, "metadata">): boolean {
  return ownValue(metadata.annotations, anyArchitectureAnnotation) === "true";
}

/** The architectures of the programs that a board runs, its own first. */
export function runnableOn(architecture: string): readonly string[] {
  return [architecture, ...(ownValue({ arm64: ["arm"], amd64: ["386"] }, architecture) ?? [])];
}
