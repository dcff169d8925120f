/** The files through which Bramble and a two-slot board image communicate (docs/design/system-slots.md). */
import { z } from "zod";

export const descriptionPath = "/usr/lib/bramble-image/system.json";
export const systemDescription = z.looseObject({ compatible: z.string(), version: z.string() });
export type SystemDescription = z.infer<typeof systemDescription>;

/** The certificates that RAUC trusts. */
export const keyringPath = "/run/bramble-bundle.pem";
