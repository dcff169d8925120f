/** The leader's orders to a board about upgrades, keys and reboots: the `spec` of these kinds in the board's slice. */
import { z } from "zod";
import { digestSchema } from "#api/rules/images/image-build.ts";
import type { ReleaseFile, ReleaseList } from "./release-list.ts";

/** The name of the fleet's only Upgrade and only ReleaseTrust. */
export const upgradeName = "fleet";
/** The name of an Upgrade that only runs the checks. */
export const checkName = "check";
export const signedTextBytesMax = 32_768;

export const upgradeTargets = ["program", "system"] as const;
export type UpgradeTarget = (typeof upgradeTargets)[number];

/** The steps of an upgrade, in order. An order for one step also allows the earlier steps. */
export const upgradeSteps = ["check", "fetch", "stage", "start"] as const;
export type UpgradeStep = (typeof upgradeSteps)[number];

export const upgradeOrderSchema = z.object({
  /** The order's id, which changes with each step. */
  id: z.string(),
  /** Identifies the upgrade attempt. A board tries a release only once per attempt. */
  round: z.string(),
  step: z.enum(upgradeSteps),
  /** Whether the board must roll back from `version` to its previous version. */
  isBack: z.boolean(),
  /** Whether the board's stage still waits. The board then goes back if `version` keeps restarting after its trial. */
  isWatched: z.boolean().optional(),
  /** Whether the board asks its containers before it restarts. */
  asksPods: z.boolean().optional(),
  target: z.enum(upgradeTargets),
  version: z.string(),
  list: z.string(),
  signature: z.string(),
  /** The blob for each release file that the fleet has. A blob is gzipped unless its digest equals the file's. */
  blobs: z.array(z.object({ name: z.string(), digest: digestSchema })),
});
export type UpgradeOrder = z.infer<typeof upgradeOrderSchema>;

export const trustOrderSchema = z.object({
  changes: z.array(z.object({ list: z.string(), signature: z.string().optional() })),
});
export type TrustOrder = z.infer<typeof trustOrderSchema>;

export const rebootOrderSchema = z.object({
  /** Whether the board must report when it requires a reboot. */
  isWatched: z.boolean(),
  /** The board must reboot if this is still its boot ID. */
  bootID: z.string().optional(),
  /** Identifies a reboot before which the board asks its containers. */
  round: z.string().optional(),
});
export type RebootOrder = z.infer<typeof rebootOrderSchema>;

export function orderId(uid: string | undefined, order: number): string {
  return `${uid}/${order}`;
}

export interface BoardModel {
  readonly architecture: string;
  /** RAUC's `compatible` string, for a board image with two slots. */
  readonly compatible?: string | undefined;
}

export function findReleaseFile(
  { files }: ReleaseList,
  target: UpgradeTarget,
  board: BoardModel,
): ReleaseFile | undefined {
  return files.find(({ kind, architecture, compatible }) => {
    if (kind !== target) return false;
    if (target === "program") return architecture === board.architecture;
    return compatible !== undefined && compatible === board.compatible;
  });
}
