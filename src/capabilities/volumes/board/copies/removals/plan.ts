/** Decides which directories of one copied volume a board moves to the trash or puts aside. Pure. */

import type { CopyPlan, FormerBoard } from "../../../contract/copy-plan.ts";
import { isTakingOver } from "../../../contract/volume-state.ts";
import { hasRoleInPlan } from "../plan.ts";

export interface RemovalFacts {
  readonly board: string;
  /** The volume; undefined if the board's desired state lacks it, or its copy plan cannot be read. */
  readonly volume: { readonly plan: CopyPlan; readonly isDeleted: boolean } | undefined;
  /** True if a voter has confirmed the desired state, and any copy plan of the volume can be read. */
  readonly isInStep: boolean;
  /** The last epoch (period on one board) whose old data this board has removed from the volume's directory, or 0. */
  readonly cleared: number;
}

/** The action for a directory. `moved` and `deleted` put it in the trash; `aside` renames it, for a new claim. */
export type DirectoryFate = "keep" | "aside" | "moved" | "deleted";

export interface Removals {
  /**
   * The action for the board's copy. `drop`: the plan removes it. `unnamed`: no plan lists the board, so an incomplete
   * copy is removed; a complete one stays, because it may be the only data left.
   */
  readonly copy: "keep" | "drop" | "unnamed";
  /** The action for the volume's old directory, for each earlier period in which this board had the volume. */
  readonly directory: readonly { readonly entry: FormerBoard; readonly fate: DirectoryFate }[];
}

export function planRemovals({ board, volume, isInStep, cleared }: RemovalFacts): Removals {
  if (!isInStep) return { copy: "keep", directory: [] };
  if (volume === undefined || !hasRoleInPlan(volume.plan, board)) return { copy: "unnamed", directory: [] };
  const { plan, isDeleted } = volume;
  const chooseFate = (entry: FormerBoard): DirectoryFate => {
    const isVolume = plan.source === board && !isTakingOver(plan);
    if (isVolume) return "keep";
    if (isDeleted) return "deleted";
    return entry.fate === "remove" ? "moved" : "aside";
  };
  return {
    copy: plan.dropped.includes(board) ? "drop" : "keep",
    directory: listFormerEntriesToClear(plan, board, cleared).map((entry) => ({ entry, fate: chooseFate(entry) })),
  };
}

/**
 * Lists the entries of `former` that this board must clear now. During a takeover, only the new source clears its
 * directory: the other boards keep their data, because the takeover may be undone.
 */
function listFormerEntriesToClear(plan: CopyPlan, board: string, cleared: number): FormerBoard[] {
  if (isTakingOver(plan) && plan.source !== board) return [];
  return plan.former.filter((entry) => entry.board === board && entry.epoch > cleared);
}
