/** The files by which a board image with two slots and Bramble know of each other (docs/design/system-slots.md). */
import { z } from "zod";

export const descriptionPath = "/usr/lib/bramble-image/system.json";
export const systemDescription = z.looseObject({ compatible: z.string(), version: z.string() });
export type SystemDescription = z.infer<typeof systemDescription>;

/** The certificates that RAUC trusts. */
export const keyringPath = "/run/bramble-bundle.pem";
