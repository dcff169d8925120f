/**
 * What the leader has decided about a volume's copies. It stands on the PersistentVolume, so that one write changes both
 * the volume's board and the roles of all others (`docs/design/claim-copies.md`).
 */
import { z } from "zod";
import { jsonOf } from "../../../lib/json-of.ts";
import { memoize } from "../../../lib/memoize.ts";
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import { boardLabel } from "../../volume-names.ts";

export const copyPlanAnnotation = "bramble.io/copy-plan";

const names = z.array(z.string()).readonly();

const formerSchema = z.object({
  board: z.string(),
  /** The first epoch in which its directory is not the volume. */
  epoch: z.int(),
  /** `remove` only after a move, which has taken all of it along. */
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
  /** The boards that keep a copy. */
  keepers: names,
  /** The boards that remove theirs. */
  dropped: names,
  former: z.array(formerSchema).readonly(),
  /** There has been a copy, so the volume must not begin empty. */
  wasCopied: z.boolean(),
  /** Until `source` has made the volume of its copy. `from` still has the data from before. */
  takeover: z.object({ from: z.string().optional() }).optional(),
  /**
   * `held`: a command replaces or reads the data, and nothing is copied. `lastPass`: the pods have stopped for a move.
   * `choosing`: the keepers take nothing more, and tell how old their copies are.
   */
  stage: z.enum(["held", "lastPass", "choosing"]).optional(),
  /** Increases with each stage. A board's answer names it. */
  round: z.int(),
  moveTo: z.string().optional(),
  /** Keepers that have failed, and are chosen last. */
  passedOver: names,
  /** Keepers whose copies were stale while the source still ran. Only a person promotes them. */
  behind: names,
});
export type CopyPlan = Readonly<z.infer<typeof copyPlanSchema>>;

export const copyPlanOf = memoize(({ metadata }: PersistentVolume): CopyPlan | undefined => {
  const text = metadata.annotations?.[copyPlanAnnotation];
  return text === undefined ? undefined : copyPlanSchema.safeParse(jsonOf(text)).data;
});

/** The boards besides the source that have something to do. */
export function boardsOfPlan(plan: CopyPlan | undefined): readonly string[] {
  return plan === undefined ? [] : [...plan.keepers, ...plan.dropped, ...plan.former.map(({ board }) => board)];
}

/** One pass may fail, and the next one may take a while. */
export function staleAfterMs({ intervalMs }: Pick<CopyPlan, "intervalMs">): number {
  return 2 * intervalMs + 60_000;
}

/** The name of the volume, or of the claim, that gets the data which a former board has put aside. */
export function asideName(name: string, { board, epoch }: Pick<FormerBoard, "board" | "epoch">): string {
  return `${name}-aside-${board}-${epoch}`;
}

/** Why no container of this board may begin to use the volume now. */
export function whyWithheld(volume: PersistentVolume, board: string | undefined): string | undefined {
  const plan = copyPlanOf(volume);
  if (plan === undefined) return undefined;
  const owner = volume.metadata.labels?.[boardLabel];
  if (owner !== board) return `is on the board ${owner} now`;
  if (plan.stage === "lastPass") return `is moving to ${plan.moveTo}`;
  return plan.takeover === undefined ? undefined : "is being made of its copy";
}
