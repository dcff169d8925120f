/**
 * The leader's plan for a volume's copies. It is an annotation of the PersistentVolume, so that one write changes both
 * the volume's board and the roles of all others (`docs/design/claim-copies.md`).
 */

import { z } from "zod";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { boardLabel } from "#api/volume-names.ts";
import { UsageError } from "#lib/errors.ts";
import { memoize } from "#lib/memoize.ts";
import { findContradiction, isTakingOver, stateOf } from "./volume-state.ts";

/** On PersistentVolumes, by the leader: the boards that hold the volume and its copies, as JSON. */
export const copyPlanAnnotation = "bramble.io/copy-plan";

const names = z.array(z.string()).readonly();

const formerSchema = z.object({
  board: z.string(),
  /** The plan's first `epoch` in which this board no longer holds the volume. */
  epoch: z.int(),
  /** What happens to the old directory. It is `remove` only after a move, which has transferred all data. */
  fate: z.enum(["aside", "remove"]),
});
export type FormerBoard = z.infer<typeof formerSchema>;

const copyPlanSchema = z.object({
  /** The board with the volume. */
  source: z.string(),
  /** Increases whenever `source` changes. */
  epoch: z.int(),
  intervalMs: z.int().positive(),
  mayBeEmpty: z.boolean(),
  /** The claim's other settings, used while its StorageClass is missing. Absent until the leader has seen them. */
  asked: z.object({ copies: z.int(), boards: names, promoteAfterMs: z.int().optional() }).optional(),
  /** The boards that keep a copy. */
  keepers: names,
  /** The boards that must remove their copies. */
  dropped: names,
  former: z.array(formerSchema).readonly(),
  /** True once the volume has had a copy. From then on it must never start empty. */
  wasCopied: z.boolean(),
  /**
   * Set while `source` turns its copy into the volume. `from` is the board that still has the earlier data. The claims
   * in `along` move to the same board together, or not at all. `epochs` has their epochs at the start of this takeover.
   */
  takeover: z
    .object({ from: z.string().optional(), along: names.optional(), epochs: z.record(z.string(), z.int()).optional() })
    .optional(),
  /** The other claims of the same pods and application, and the boards that receive all these volumes together. */
  group: z.object({ claims: names, keepers: names }).optional(),
  /** Read this, `takeover` and `moveTo` with `stateOf`. */
  stage: z.enum(["held", "lastPass", "choosing"]).optional(),
  /** A counter that increases with each change of `stage`. Boards repeat it in their reports. */
  round: z.int(),
  moveTo: z.string().optional(),
  /** The ID of the order that has asked for `moveTo`. That board verifies its copy under it. */
  moveId: z.string().optional(),
  /** Boards that have failed to keep a copy, and are now chosen last. */
  passedOver: names,
  /** Keepers whose copies were stale while the source still ran. These copies are never promoted automatically. */
  behind: names,
  /** Boards that are asked to verify their copies, so that an older copy can be dropped. */
  verifying: names.optional(),
  /**
   * The keeper that promotes its copy without the leader when its site gives it the pod with this uid. `isAsked`: that
   * pod is gone, so the standby begins no promotion, and reports whether it has made one.
   */
  standby: z.object({ board: z.string(), pod: z.string(), isAsked: z.boolean().optional() }).optional(),
});
export type CopyPlan = Readonly<z.infer<typeof copyPlanSchema>>;

/** A standby's promotion of its own copy: the epoch that it began, and the uid of the pod that it took over. */
export const sitePromotionSchema = z.object({ epoch: z.int(), pod: z.string() });
export type SitePromotion = z.infer<typeof sitePromotionSchema>;

/** Whether the promotion is the one that the plan allows its standby. */
export function isPromotionOfPlan(promoted: SitePromotion | undefined, { epoch, standby }: CopyPlan): boolean {
  return promoted?.epoch === epoch + 1 && promoted.pod === standby?.pod;
}

/** Says why no pod starts on the source while the standby may have newer data, and how a person decides. */
export function describeWaitForStandby(
  source: string,
  standby: string,
  claim: { readonly namespace: string; readonly name: string },
): string {
  const command = `bramble volume promote ${claim.name} -n ${claim.namespace} --to ${source} --force`;
  return `no pod starts on the claim ${claim.name} until its standby ${standby} has answered, because that may have taken over and have newer data. If ${standby} is lost, go on with the data on ${source}: \`${command}\``;
}

export const copyPlanOrder = defineJsonAnnotation(copyPlanAnnotation, copyPlanSchema);
const readPlan = memoize((volume: PersistentVolume) => {
  const { state, value } = copyPlanOrder.read(volume);
  const contradiction = value && findContradiction(value);
  const isUnreadable = state === "unreadable" || contradiction !== undefined;
  return { value: isUnreadable ? undefined : value, isUnreadable, contradiction };
});

/** Returns the plan; undefined if there is none, or if it cannot be read (see `hasUnreadablePlan`). */
export function getCopyPlan(volume: PersistentVolume): CopyPlan | undefined {
  return readPlan(volume).value;
}

/** Whether the volume's plan is damaged or from a later release. Such a volume must be left unchanged. */
export function hasUnreadablePlan(volume: PersistentVolume): boolean {
  return readPlan(volume).isUnreadable;
}

/** Names the impossible state for which the volume's plan counts as unreadable. */
export function findPlanContradiction(volume: PersistentVolume): string | undefined {
  return readPlan(volume).contradiction;
}

export function unreadablePlanText(volume: string): string {
  return `the annotation ${copyPlanAnnotation} of persistentvolume ${volume} is damaged or from a later release, so the volume and its copies stay as they are. Upgrade all boards and this command to the same release, or undo the change of the annotation`;
}

/** The plan of a volume without copies. The leader adds the claim's settings. */
export function createInitialPlan(source: string): CopyPlan {
  const nobody = { keepers: [], dropped: [], former: [], passedOver: [], behind: [] };
  return { source, epoch: 1, round: 0, intervalMs: 300_000, mayBeEmpty: false, wasCopied: false, ...nobody };
}

/** Lists the other boards in the plan: those that keep or must drop a copy, and those that had the volume. */
export function listOtherBoardsInPlan(plan: CopyPlan | undefined): readonly string[] {
  return plan === undefined ? [] : [...plan.keepers, ...plan.dropped, ...plan.former.map(({ board }) => board)];
}

/** The age at which a copy counts as stale. It leaves time for one failed pass and one slow pass. */
export function staleAfterMs({ intervalMs }: Pick<CopyPlan, "intervalMs">): number {
  return 2 * intervalMs + 60_000;
}

/** Builds the name of the volume or claim that preserves a board's old data after a promotion or restore. */
export function oldDataName(name: string, { board, epoch }: Pick<FormerBoard, "board" | "epoch">): string {
  return `${name}-aside-${board}-${epoch}`;
}

/**
 * Returns why no container of this board may start to use the volume now; undefined if it may. `siteSource` is the
 * standby that has taken the volume over, while the PersistentVolume still names the former board.
 */
export function explainUnusableVolume(
  volume: PersistentVolume,
  board: string | undefined,
  siteSource?: string,
): string | undefined {
  const plan = getCopyPlan(volume);
  if (hasUnreadablePlan(volume)) return `cannot be used: ${unreadablePlanText(volume.metadata.name)}`;
  if (plan === undefined) return undefined;
  const owner = siteSource ?? volume.metadata.labels?.[boardLabel];
  if (owner !== board) return `is on the board ${owner} now`;
  const state = stateOf(plan);
  if (state.name === "lastPass") return `is moving to ${state.moveTo}`;
  return state.name === "takingOver"
    ? "is being made of its copy: the pod starts when the promotion or move has finished"
    : undefined;
}

/** Throws `UsageError` for an unreadable plan. Call this before changing the volume's board or data. */
export function requireReadablePlan(volume: PersistentVolume): void {
  if (hasUnreadablePlan(volume)) throw new UsageError(unreadablePlanText(volume.metadata.name));
}

/** Throws `UsageError` while `board` turns its copy into the volume. A restored directory would block that for good. */
export function requireNoTakeoverOn(board: string, volume: PersistentVolume): void {
  const plan = getCopyPlan(volume);
  if (plan?.source !== board || !isTakingOver(plan)) return;
  const { name, namespace } = volume.spec.claimRef ?? {};
  throw new UsageError(
    `${name} cannot be restored on ${board} until its move or promotion has finished: see \`bramble describe pvc ${name} -n ${namespace}\`. If ${board} cannot be repaired, switch it off, then restore with --to and --force`,
  );
}
