/** Schemas of the discovery documents, with the fields that Bramble's clients read. */
import { z } from "zod";

const listedResourceSchema = z.object({
  /** The resource name, such as `pods`, or `pods/log` for a subresource. */
  name: z.string(),
  singularName: z.string().default(""),
  namespaced: z.boolean().default(false),
  /** Group and version are set only if they differ from those of the list. */
  group: z.string().optional(),
  version: z.string().optional(),
  kind: z.string(),
  verbs: z.array(z.string()).default([]),
  shortNames: z.array(z.string()).nullish(),
  categories: z.array(z.string()).nullish(),
});
export type ListedResource = z.infer<typeof listedResourceSchema>;

/** The kinds of one version of a group. */
export const apiResourceListSchema = z.object({
  resources: z
    .array(listedResourceSchema)
    .nullish()
    .transform((resources) => resources ?? []),
});

export const apiGroupSchema = z.object({ preferredVersion: z.object({ groupVersion: z.string() }) });
