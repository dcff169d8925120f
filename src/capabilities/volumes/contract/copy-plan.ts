/**
 * The leader's plan for a volume's copies. It is an annotation of the PersistentVolume, so that one write changes both
 * the volume's board and the roles of all others (`docs/design/claim-copies.md`).
 */

import { z } from "zod";
import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import { defineJsonAnnotation } from "../../../api/meta/json-annotation.ts";
import { boardLabel } from "../../../api/volume-names.ts";
import { UsageError } from "../../../lib/errors.ts";
import { memoize } from "../../../lib/memoize.ts";

/** On PersistentVolumes, by the leader: the boards that hold the volume and its copies, as JSON. */
export const copyPlanAnnotation = "bramble.io/copy-plan";

const names = z.array(z.string()).readonly();

const formerSchema = z.object({
  board: z.string(),
  /** The first epoch in which the board's directory is no longer the volume. */
  epoch: z.int(),
  /** The fate of the old directory. It is `remove` only after a move, which has transferred all data. */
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
  /** The claim's other settings, used while its StorageClass is missing. Absent before 0.7.0. */
  asked: z.object({ copies: z.int(), boards: names, promoteAfterMs: z.int().optional() }).optional(),
  /** The boards that keep a copy. */
  keepers: names,
  /** The boards that must remove their copies. */
  dropped: names,
  former: z.array(formerSchema).readonly(),
  /** There has been a copy, so the volume must not begin empty. */
  wasCopied: z.boolean(),
  /**
   * Present until `source` has turned its copy into the volume. `from` still has the earlier data. The claims `along`
   * change to the same board, or none does.
   */
  takeover: z.object({ from: z.string().optional(), along: names.optional() }).optional(),
  /** The other claims of the same pods, and the keepers to which this volume is sent together with theirs. */
  group: z.object({ claims: names, keepers: names }).optional(),
  /**
   * `held`: a command replaces or reads the data, and nothing is copied. `lastPass`: the pods have stopped for a move.
   * `choosing`: the keepers refuse passes, and report the ages of their copies.
   */
  stage: z.enum(["held", "lastPass", "choosing"]).optional(),
  /** Increases with each stage. Boards repeat the number in their answers. */
  round: z.int(),
  moveTo: z.string().optional(),
  /** Keepers that have failed, and are chosen last. */
  passedOver: names,
  /** Keepers whose copies were stale while the source still ran. These copies are never promoted automatically. */
  behind: names,
  /** Keepers that verify their copies, so that another copy can be dropped. */
  verifying: names.optional(),
});
export type CopyPlan = Readonly<z.infer<typeof copyPlanSchema>>;

export const copyPlanOrder = defineJsonAnnotation(copyPlanAnnotation, copyPlanSchema);
const readPlan = memoize(copyPlanOrder.read);

/** Returns the plan; undefined if there is none, or if it cannot be read (see `hasUnreadablePlan`). */
export function copyPlanOf(volume: PersistentVolume): CopyPlan | undefined {
  return readPlan(volume).value;
}

/** Whether the volume's plan is damaged or from a later release. Such a volume must be left unchanged. */
export function hasUnreadablePlan(volume: PersistentVolume): boolean {
  return readPlan(volume).state === "unreadable";
}

export function unreadablePlanText(volume: string): string {
  return `the annotation ${copyPlanAnnotation} of persistentvolume ${volume} is damaged or from a later release, so the volume and its copies stay as they are. Upgrade all boards and this command to the same release, or undo the change of the annotation`;
}

/** The plan of a volume without copies. The leader adds the claim's settings. */
export function createInitialPlan(source: string): CopyPlan {
  const nobody = { keepers: [], dropped: [], former: [], passedOver: [], behind: [] };
  return { source, epoch: 1, round: 0, intervalMs: 300_000, mayBeEmpty: false, wasCopied: false, ...nobody };
}

/** The boards besides the source that have something to do. */
export function listOtherBoardsInPlan(plan: CopyPlan | undefined): readonly string[] {
  return plan === undefined ? [] : [...plan.keepers, ...plan.dropped, ...plan.former.map(({ board }) => board)];
}

/** The age at which a copy counts as stale. It leaves time for one failed pass and one slow pass. */
export function staleAfterMs({ intervalMs }: Pick<CopyPlan, "intervalMs">): number {
  return 2 * intervalMs + 60_000;
}

/** The name of the volume, or of the claim, that gets the data which a former board has put aside. */
export function asideName(name: string, { board, epoch }: Pick<FormerBoard, "board" | "epoch">): string {
  return `${name}-aside-${board}-${epoch}`;
}

/** Returns why no container of this board may start to use the volume now; undefined if it may. */
export function explainUnusableVolume(volume: PersistentVolume, board: string | undefined): string | undefined {
  const plan = copyPlanOf(volume);
  if (hasUnreadablePlan(volume)) return `cannot be used: ${unreadablePlanText(volume.metadata.name)}`;
  if (plan === undefined) return undefined;
  const owner = volume.metadata.labels?.[boardLabel];
  if (owner !== board) return `is on the board ${owner} now`;
  if (plan.stage === "lastPass") return `is moving to ${plan.moveTo}`;
  return plan.takeover === undefined
    ? undefined
    : "is being made of its copy: the pod starts when the promotion or move has finished";
}

/** Throws `UsageError` for an unreadable plan. Call this before changing the volume's board or data. */
export function requireReadablePlan(volume: PersistentVolume): void {
  if (hasUnreadablePlan(volume)) throw new UsageError(unreadablePlanText(volume.metadata.name));
}
