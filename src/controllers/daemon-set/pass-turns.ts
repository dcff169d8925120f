/** Checks the successors of the boards whose turn it is. A board whose successor could not start passes its turn on. */
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import type { Replacement } from "../replacement.ts";
import type { SuccessorWaits } from "../successors.ts";
import type { BoardView } from "./board-view.ts";
import type { DaemonSetPlan } from "./plan.ts";
import { podForBoard } from "./pod-for-board.ts";
import { isOutdated } from "./rollout.ts";

/** Why each board keeps its old pod, by the board's name. */
export type Refusals = ReadonlyMap<string, SuccessorWait>;

export interface TurnSteps {
  plan(refusals: Refusals): DaemonSetPlan;
  check(replacements: readonly Replacement[]): Promise<SuccessorWaits | undefined>;
}

/**
 * Returns a plan in which every turn has passed the check. `refusedBefore` are checked again even if it is not their
 * turn. Without a refusal, this costs one plan and one check.
 */
export async function planCheckedTurns(
  { plan, check }: TurnSteps,
  refusedBefore: ReadonlySet<string>,
): Promise<{ readonly plan: DaemonSetPlan; readonly refusals: Refusals }> {
  const refusals = new Map<string, SuccessorWait>();
  /** Returns whether it has found a refusal. */
  const findRefusals = async (boards: readonly BoardView[], unstarted: readonly BoardView[] = []) => {
    const due = boards.filter((board) => isOutdated(board) && !refusals.has(board.name));
    const replacements = [...due.flatMap(listReplacements), ...unstarted.map(imagineReplacement)];
    const waits = replacements.length === 0 ? undefined : await check(replacements);
    for (const [{ spec }, wait] of waits ?? []) refusals.set(spec.nodeName ?? "", wait);
    return [...due, ...unstarted].some(({ name }) => refusals.has(name));
  };
  let planned = plan(refusals);
  const wasRefused = ({ name }: BoardView) => refusedBefore.has(name);
  // A board between two pods is the usual case, and has just passed the check.
  const doubtful = planned.unstarted.filter((board) => board.updated !== undefined || wasRefused(board));
  if (await findRefusals(planned.boards.filter(wasRefused), doubtful)) planned = plan(refusals);
  // Each round refuses a further board, so this ends.
  while (await findRefusals(planned.turns)) {
    // All at once, or a value that every board lacks would cost one plan for each board.
    await findRefusals(planned.boards);
    planned = plan(refusals);
  }
  return { plan: planned, refusals };
}

/** A pod that no board has taken loses nothing by its end, so its successor needs no check. */
function listReplacements({ name, live, target: { set, hash } }: BoardView): Replacement[] {
  return live
    .filter(({ spec }) => spec.nodeName !== undefined)
    .map((old) => ({ old, next: podForBoard(set, name, hash, old.metadata.name), version: hash }));
}

/** The check is about an old pod's board, so a board without one gets a stand-in for it. */
function imagineReplacement({ name, updated, target: { set, hash } }: BoardView): Replacement {
  const next = podForBoard(set, name, hash, updated?.metadata.name ?? set.metadata.name);
  const old = updated ?? next;
  return { old: { ...old, spec: { ...old.spec, nodeName: name } }, next, version: hash };
}
