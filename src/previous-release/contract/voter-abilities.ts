/** The field `passesNotes` of a voter in a slice. Releases before 0.9.0 lack it, so it also shows that a voter is too old. */
import { z } from "zod";
import { compareVersions } from "#api/release-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { previousRelease } from "./runs-previous-release.ts";

const fleetSchema = z.object({ voters: z.array(z.object({ passesNotes: z.boolean().optional() })) });

/** Without this field, a board of 0.9.0 plans other paths than its peers, and loses their packets. */
export function abilitiesOfVoter(version: string | undefined): { readonly passesNotes?: true } {
  return version !== undefined && compareVersions(version, previousRelease) < 0 ? {} : { passesNotes: true };
}

export function hasTooOldVoter(slice: readonly SliceObject[]): boolean {
  const { voters = [] } = fleetSchema.safeParse(slice.find(({ kind }) => kind === "Fleet")?.["spec"]).data ?? {};
  return voters.some(({ passesNotes }) => !passesNotes);
}
