/** An old pod stays until the pods that its successor depends on are updated and ready on its board. */
import type { Pod } from "#api/kinds/pod.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { isSuccessorFault, type SuccessorWait } from "#api/rules/successor-wait.ts";
import type { Replacement } from "../replacement.ts";
import type { SuccessorWaits } from "../successors.ts";
import type { BoardView } from "./board-view.ts";
import { isOutdated } from "./rollout.ts";

export type FindWait = (board: string) => SuccessorWait | undefined;

/** Returns why the board waits before its turn. A return to an earlier version does not wait. */
export function findPassingWait(board: BoardView, findWait: FindWait): SuccessorWait | undefined {
  const wait = isOutdated(board) && board.target.isCurrent ? findWait(board.name) : undefined;
  return wait === undefined || isSuccessorFault(wait) ? undefined : wait;
}

/** Returns the old pods whose boards pass their turns on, because waiting would not help there. */
export function findLastingWaits(replacements: readonly Replacement[], findWait: FindWait): SuccessorWaits {
  const waits = new Map<Pod, SuccessorWait>();
  for (const { old, version } of replacements) {
    const wait = versionOfPod(old) !== version ? findWait(old.spec.nodeName ?? "") : undefined;
    if (wait !== undefined && isSuccessorFault(wait)) waits.set(old, wait);
  }
  return waits;
}
