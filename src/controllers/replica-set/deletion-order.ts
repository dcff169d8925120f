/** Sorts pods by the order in which they are deleted when there are too many. Follows Kubernetes. */
import type { Pod } from "#api/kinds/pod.ts";
import { deletionCostOf } from "#api/kinds/pod-deletion-cost.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";

export interface BoardFacts {
  /** Boards that are not Ready: the last reported state of their pods does not count. */
  readonly away: ReadonlySet<string>;
  /** The number of similar pods on each board, including pods of the same Deployment's other ReplicaSets. */
  readonly siblings: ReadonlyMap<string, number>;
  /** Whether pods on this board are deleted before those on others. */
  readonly emptiesFirst?: ((board: string) => boolean) | undefined;
  /** Comes before all other rules, because an update must stop the pods that it has asked. */
  readonly rankForDeletion?: ((pod: Pod) => number) | undefined;
}

const phases = ["Pending", "Unknown", "Running"];

export function sortForDeletion(pods: readonly Pod[], boards: BoardFacts, nowMs: number): Pod[] {
  return pods
    .map((pod) => ({ pod, ranks: deletionSortKeys(pod, boards, nowMs) }))
    .sort((a, b) => compareRanks(a.ranks, b.ranks) || compareText(a.pod.metadata.uid, b.pod.metadata.uid))
    .map(({ pod }) => pod);
}

/** Returns the pod's sort keys. The first key that differs decides, and the lower value is deleted first. */
function deletionSortKeys(pod: Pod, boards: BoardFacts, nowMs: number): readonly number[] {
  const { away, siblings, emptiesFirst, rankForDeletion } = boards;
  const { nodeName } = pod.spec;
  const isReady = isPodReady(pod) && !away.has(nodeName ?? "");
  const readySince = isReady ? findCondition(pod.status.conditions, "Ready")?.lastTransitionTime : undefined;
  return [
    rankForDeletion?.(pod) ?? 0,
    nodeName === undefined ? 0 : 1,
    phases.indexOf(pod.status.phase ?? "Pending"),
    isReady ? 1 : 0,
    emptiesFirst?.(nodeName ?? "") ? 0 : 1,
    deletionCostOf(pod),
    -(siblings.get(nodeName ?? "") ?? 0),
    ageBucket(readySince, nowMs),
    -maxRestartCount(pod),
    ageBucket(pod.metadata.creationTimestamp, nowMs),
  ];
}

function maxRestartCount({ status }: Pod): number {
  return Math.max(0, ...(status.containerStatuses ?? []).map(({ restartCount }) => restartCount));
}

/**
 * Returns the age as a base-2 logarithm, rounded down. Pods of similar age then rank equally, so the newest board does
 * not always lose its pod.
 */
function ageBucket(since: string | undefined, nowMs: number): number {
  const sinceMs = parseTime(since ?? "");
  return sinceMs === undefined ? -1 : Math.floor(Math.log2(Math.max(1, nowMs - sinceMs)));
}

function compareRanks(a: readonly number[], b: readonly number[]): number {
  const at = a.findIndex((rank, index) => rank !== b[index]);
  return at < 0 ? 0 : (a[at] ?? 0) - (b[at] ?? 0);
}

function compareText(a = "", b = ""): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
