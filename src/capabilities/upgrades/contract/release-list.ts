/** The list of a release's files, `release.json`. Its signature, `release.json.minisig`, covers all of them. */
import { z } from "zod";

export const releaseListName = "release.json";
export const signatureName = "release.json.minisig";

export const releaseFile = z.looseObject({
  name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._+~-]*$/),
  /** `program`: the single executable. `system`: a RAUC bundle for board images. Other kinds are for manual use. */
  kind: z.string(),
  /** The CPU architecture, as in the label `kubernetes.io/arch`. */
  architecture: z.string().optional(),
  /** For a system: the RAUC `compatible` string of the boards that it runs on. */
  compatible: z.string().optional(),
  /** For a program: the oldest package version whose starter and systemd units can run it. */
  packageMin: z.string().optional(),
  size: z.number().int().nonnegative(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type ReleaseFile = z.infer<typeof releaseFile>;

export const releaseList = z.looseObject({
  version: z.string(),
  /** The expiry time. It is checked when a user starts an upgrade, never by a board, whose clock may be wrong. */
  expires: z.string().optional(),
  files: z.array(releaseFile).max(64),
});
export type ReleaseList = z.infer<typeof releaseList>;

/** The exact texts of the release list and its signature. */
export interface SignedRelease {
  readonly list: string;
  readonly signature: string;
}
