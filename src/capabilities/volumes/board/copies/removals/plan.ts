/** Decides which directories of one copied volume a board moves to the trash or puts aside. Pure. */
import type { CopyPlan, FormerBoard } from "../../../contract/copy-plan.ts";
import { hasRoleInPlan } from "../plan.ts";

export interface RemovalFacts {
  readonly board: string;
  /** Undefined if the slice has no such volume, or none with a readable plan. */
  readonly volume: { readonly plan: CopyPlan; readonly isDeleted: boolean } | undefined;
  /** A voter has confirmed the slice, and the volume's plan is not unreadable. */
  readonly isInStep: boolean;
  /** The last epoch for which the board has cleared the volume's directory, or 0. */
  readonly cleared: number;
}

/** The action for a directory. `moved` and `deleted` put it in the trash; `aside` renames it, for a new claim. */
export type DirectoryFate = "keep" | "aside" | "moved" | "deleted";

export interface Removals {
  /**
   * `drop`: the plan drops the board's copy. `unnamed`: no plan names the board. An incomplete copy is then removed; a
   * complete one stays, because it may be the only data left.
   */
  readonly copy: "keep" | "drop" | "unnamed";
  /** The fate of the volume's directory, for each due entry of this board in the plan's `former` list. */
  readonly directory: readonly { readonly entry: FormerBoard; readonly fate: DirectoryFate }[];
}

export function planRemovals({ board, volume, isInStep, cleared }: RemovalFacts): Removals {
  if (!isInStep) return { copy: "keep", directory: [] };
  if (volume === undefined || !hasRoleInPlan(volume.plan, board)) return { copy: "unnamed", directory: [] };
  const { plan, isDeleted } = volume;
  const chooseFate = (entry: FormerBoard): DirectoryFate => {
    const isVolume = plan.source === board && plan.takeover === undefined;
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
function listFormerEntriesToClear(
  { former, source, takeover }: CopyPlan,
  board: string,
  cleared: number,
): FormerBoard[] {
  if (takeover !== undefined && source !== board) return [];
  return former.filter((entry) => entry.board === board && entry.epoch > cleared);
}
