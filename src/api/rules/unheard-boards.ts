/** Words for the boards that are away while their pods are removed. */

import { formatBoardNames } from "#lib/board-names.ts";
import { isNodeReady, type Node } from "../kinds/node.ts";
import type { Pod } from "../kinds/pod.ts";
import { isPodFinished } from "../kinds/pod-state.ts";
import { findCondition } from "../meta/condition.ts";
import { boardUnreachable } from "./scheduling/board-taints.ts";

/** Lists the boards, sorted, that are not Ready and may still run one of these pods. */
export function listUnheardBoards(pods: readonly Pod[], findNode: (name: string) => Node | undefined): string[] {
  return listBoardsOfPods(pods).filter((name) => {
    const node = findNode(name);
    return node !== undefined && !isNodeReady(node);
  });
}

/** Only a pod that has lost its readiness with its board shows this. */
export function isOnOfflineBoard({ status }: Pod): boolean {
  return findCondition(status.conditions, "Ready")?.reason === boardUnreachable;
}

export function listBoardsOfPods(pods: readonly Pod[]): string[] {
  return Array.from(new Set(pods.flatMap((pod) => (isPodFinished(pod) ? [] : (pod.spec.nodeName ?? []))))).sort();
}

export function describeUnheardBoards(boards: readonly string[]): string {
  return boards.length === 1
    ? `${boards[0]} is offline and cannot hear of this yet: its pods may keep running until it returns, and then it ends them`
    : `${formatBoardNames(boards)} are offline and cannot hear of this yet: their pods may keep running until they return, and then they end them`;
}

/** Says why a namespace or claim still waits for these boards, and the way out. */
export function describeWaitForWriters(boards: readonly string[]): string {
  const names = formatBoardNames(boards);
  return `a pod on ${names}, which is offline, may still write its data. Bring the board back, or switch it off and run: kubectl taint node ${boards[0]} node.kubernetes.io/out-of-service:NoExecute`;
}
