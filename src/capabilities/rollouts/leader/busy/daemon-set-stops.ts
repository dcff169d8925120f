/** Adds "not now" to a DaemonSet's gate: a busy board passes its turn on, also if its pod is deleted already. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { hashLabel, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import type { DaemonSetRules } from "#controllers/daemon-set/board-view.ts";
import { isOutdated } from "#controllers/daemon-set/rollout.ts";
import type { DaemonSetGate } from "#controllers/update-gates.ts";
import { explainBusyPod, hasPassedTurn, withoutStop } from "../../contract/busy/stop-request.ts";
import type { BusyPods } from "./busy-pods.ts";

export function withStopQuestions<Gate extends DaemonSetRules & Pick<DaemonSetGate, "pods">>(
  gate: Gate,
  set: DaemonSet,
  busyPods: BusyPods,
  nodeOf: (pod: Pod) => Node | undefined,
): Gate & Pick<DaemonSetGate, "findBusyPods"> {
  /** To the plan, a pod that its board keeps running uses no budget, and waits for a turn like any outdated pod. */
  function asPlanned(pod: Pod): Pod {
    const node = hasPassedTurn(pod) ? nodeOf(pod) : undefined;
    if (node === undefined) return pod;
    const kept = withoutStop(pod);
    if ((gate.pinnedVersionOf?.(node) ?? gate.versionFor(node, [kept])) !== versionOfPod(pod)) return kept;
    // A deleted pod must be replaced even if its version is wanted again.
    return { ...kept, metadata: { ...kept.metadata, labels: { ...kept.metadata.labels, [hashLabel]: "deleted" } } };
  }

  /** A pin is an update, also to an earlier revision. */
  function isUndone(pod: Pod): boolean {
    const node = nodeOf(pod);
    return node !== undefined && gate.pinnedVersionOf?.(node) === undefined && busyPods.isUndone(set, pod);
  }

  const holds = (pod: Pod) => explainBusyPod(pod) !== undefined && busyPods.hasSay(set, pod) && !isUndone(pod);

  return {
    ...gate,
    pods: gate.pods.map(asPlanned),
    passesTurn: (board) => gate.passesTurn(board) || board.live.some(holds),
    async findBusyPods({ boards, remove }, signal) {
      if (!gate.pods.some(busyPods.isInQuestion)) return new Set();
      const byName = new Map(boards.map((board) => [board.name, board]));
      const boardOf = (pod: Pod) => byName.get(pod.spec.nodeName ?? "");
      const isUpdated = (pod: Pod) => boardOf(pod)?.placement === "run";
      const waits = await busyPods.ask(
        set,
        {
          pods: gate.pods,
          due: remove.filter(isUpdated),
          isWaiting(pod) {
            if (hasPassedTurn(pod)) return isUpdated(pod) && set.spec.updateStrategy.type === "RollingUpdate";
            const board = boardOf(pod);
            return board !== undefined && isOutdated(board) && gate.mayReplace(board);
          },
          isExempt: (pod) => !isUpdated(pod) || isUndone(pod),
        },
        signal,
      );
      const staying = new Set(Array.from(waits.keys(), ({ metadata }) => metadata.uid));
      return new Set(remove.filter(({ metadata }) => staying.has(metadata.uid)));
    },
  };
}
