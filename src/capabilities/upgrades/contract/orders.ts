/** What the leader asks of a board about upgrades, keys and reboots: the `spec` of these kinds in the board's slice. */
import { z } from "zod";
import { digestSchema } from "../../../api/rules/images/image-build.ts";
import type { ReleaseFile, ReleaseList } from "./release-list.ts";

/** Of the fleet's only Upgrade and ReleaseTrust. */
export const upgradeName = "fleet";
/** Of an Upgrade that ends after its checks. */
export const checkName = "check";
export const signedTextBytesMax = 32_768;

export const upgradeTargets = ["program", "system"] as const;
export type UpgradeTarget = (typeof upgradeTargets)[number];

/** Each includes those before it. */
export const upgradeSteps = ["check", "fetch", "stage", "start"] as const;
export type UpgradeStep = (typeof upgradeSteps)[number];

export const upgradeOrderSchema = z.object({
  /** Changes with each step. */
  id: z.string(),
  /** A board tries a release once in each round. */
  round: z.string(),
  step: z.enum(upgradeSteps),
  /** The board is to leave `version` for its previous one. */
  isBack: z.boolean(),
  target: z.enum(upgradeTargets),
  version: z.string(),
  list: z.string(),
  signature: z.string(),
  /** By the name of each file that the fleet has, the blob with it: packed with gzip unless it has the file's digest. */
  blobs: z.array(z.object({ name: z.string(), digest: digestSchema })),
});
export type UpgradeOrder = z.infer<typeof upgradeOrderSchema>;

export const trustOrderSchema = z.object({
  changes: z.array(z.object({ list: z.string(), signature: z.string().optional() })),
});
export type TrustOrder = z.infer<typeof trustOrderSchema>;

export const rebootOrderSchema = z.object({
  /** The board is to tell when it requires a reboot. */
  isWatched: z.boolean(),
  /** The board is to reboot if this is still its boot. */
  bootID: z.string().optional(),
});
export type RebootOrder = z.infer<typeof rebootOrderSchema>;

export function orderId(uid: string | undefined, order: number): string {
  return `${uid}/${order}`;
}

export interface BoardModel {
  readonly architecture: string;
  /** Of a board image with two slots. */
  readonly compatible?: string | undefined;
}

export function fileFor({ files }: ReleaseList, target: UpgradeTarget, board: BoardModel): ReleaseFile | undefined {
  return files.find(({ kind, architecture, compatible }) => {
    if (kind !== target) return false;
    if (target === "program") return architecture === board.architecture;
    return compatible !== undefined && compatible === board.compatible;
  });
}

const imageRepository = "bramble.invalid/release";

/** The name of the LoadedImage that carries a file. No registry can have it. */
export function releaseImageOf({ digest }: { readonly digest: string }): string {
  return `${imageRepository}:${digest.slice(-16)}`;
}

export function isReleaseImage(image: string): boolean {
  return image.startsWith(`${imageRepository}:`);
}
