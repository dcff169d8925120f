/** The object in a slice that connects the boards of metered sites with the boards that fetch from registries for them. */
import { z } from "zod";

export const imageFetchersKey = { kind: "ImageFetchers", name: "fleet" } as const;

export const imageFetchersSchema = z.object({
  spec: z.object({
    /** For a board of a metered site: the boards that it asks, in this order. */
    fetchers: z.array(z.object({ name: z.string(), isVoter: z.boolean() })).default([]),
    /** For such a fetcher: the repositories that pods at metered sites use. It fetches from no others. */
    repositories: z.array(z.string()).default([]),
  }),
});
export type ImageFetchers = z.infer<typeof imageFetchersSchema>["spec"];
