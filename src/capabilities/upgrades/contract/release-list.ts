/** The list of a release's files, `release.json`. Its signature, `release.json.minisig`, vouches for all of them. */
import { z } from "zod";

export const releaseListName = "release.json";
export const signatureName = "release.json.minisig";

export const releaseFile = z.looseObject({
  name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._+~-]*$/),
  /** `program`: the single executable. `system`: a RAUC bundle for board images. Others are for people. */
  kind: z.string(),
  /** As in the label `kubernetes.io/arch`. */
  architecture: z.string().optional(),
  /** Of a system: the boards that it is for, as RAUC's `compatible` names them. */
  compatible: z.string().optional(),
  /** Of a program: the oldest package whose starter and systemd units it can run under. */
  packageMin: z.string().optional(),
  size: z.number().int().nonnegative(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type ReleaseFile = z.infer<typeof releaseFile>;

export const releaseList = z.looseObject({
  version: z.string(),
  /** Checked when a person starts an upgrade, and never by a board, whose clock may be wrong. */
  expires: z.string().optional(),
  files: z.array(releaseFile).max(64),
});
export type ReleaseList = z.infer<typeof releaseList>;

/** The texts of both files, byte for byte. */
export interface SignedRelease {
  readonly list: string;
  readonly signature: string;
}
