/** Derives one board's role from a volume's plan. Pure. */

import type { Position } from "#api/kinds/data-position.ts";
import { type CopyPlan, listOtherBoardsInPlan } from "../../contract/copy-plan.ts";
import type { CopyReport } from "../../contract/copy-report.ts";
import { isAtLeast, mayReplace } from "../../contract/position.ts";
import { copyingStateOf, isTakingOver, stateOf } from "../../contract/volume-state.ts";

/** Whether the plan gives the board anything to do or to report. */
export function hasRoleInPlan(plan: CopyPlan, board: string): boolean {
  if (plan.source === board && (plan.keepers.length > 0 || isTakingOver(plan))) return true;
  return listOtherBoardsInPlan(plan).includes(board);
}

export type Presence = Pick<CopyReport, "isMissing" | "hasData">;

/** The state of the volume's directory, as the source reports it. */
export function toDirectoryReport({ wasCopied, asked }: CopyPlan, isThere: boolean): Presence {
  if (isThere) return asked?.copies === 0 ? { hasData: true } : {};
  return wasCopied ? { isMissing: true } : {};
}

/** Lists the boards to which this board currently sends copies of the volume. */
export function listKeepersToSendTo(plan: CopyPlan, board: string): readonly string[] {
  if (plan.source !== board) return [];
  const state = stateOf(plan);
  if (state.name === "lastPass") return plan.keepers.filter((keeper) => keeper === state.moveTo);
  return state.name === "serving" ? plan.keepers : [];
}

/** Returns why the board refuses copy data from `sender`, whatever that data is. */
export function explainPassRefusal(
  plan: CopyPlan | undefined,
  board: string,
  sender: { readonly name: string; readonly epoch: number },
): string | undefined {
  if (plan === undefined || !plan.keepers.includes(board))
    return `${board} has not yet received the order to keep a copy of this volume`;
  if (plan.source !== sender.name || plan.epoch !== sender.epoch)
    return `according to the last order that ${board} received, the volume is not on ${sender.name}`;
  return copyingStateOf(plan).name === "choosing" ? "a copy is being promoted" : undefined;
}

/**
 * Decides what an offered pass does to a complete copy. `update` overwrites it; `replace` moves it to the trash first,
 * because it has changes that the volume lacks.
 */
export function judgePass(
  offer: { readonly epoch: number; readonly position: Position | null },
  copy: { readonly epoch: number; readonly position: Position | undefined },
): "update" | "replace" | "refuse" {
  // Only the epoch orders a copy without a position.
  if (copy.position === undefined) return copy.epoch > offer.epoch ? "refuse" : "update";
  const position = offer.position ?? undefined;
  if (isAtLeast(position, copy.position)) return "update";
  // A later epoch is the fleet's decision for another board's data. The epoch of a copy whose record was lost is 0.
  const isFenced = copy.epoch > 0 && offer.epoch > copy.epoch;
  return isFenced || mayReplace(position, copy.position) ? "replace" : "refuse";
}
