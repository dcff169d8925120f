/** Decides which pods a node's `NoExecute` taints evict now, and when the next one follows. */
import type { Toleration } from "#api/kinds/affinity.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { Taint } from "#api/kinds/taint.ts";
import { findCondition } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { parseTime } from "#api/meta/time.ts";
import { notReadyTaint, unreachableTaint } from "#api/rules/scheduling/board-taints.ts";
import { toleratesTaint } from "#api/rules/scheduling/taints.ts";

export interface TimedTaint {
  readonly taint: Taint;
  readonly sinceMs: number;
}

export interface TaintEvictionPlan {
  readonly evict: readonly Pod[];
  /** Milliseconds until the next pod is evicted; undefined if there is none. */
  readonly recheckMs: number | undefined;
}

/**
 * Plans the evictions for `NoExecute` taints. A pod for which `isTied` is true can run nowhere else, so it
 * is not evicted because the board is unreachable or not Ready. `correctMs` moves stored dates along with a clock that has jumped.
 */
export function planTaintEviction(
  taints: readonly TimedTaint[],
  pods: readonly Pod[],
  isTied: (pod: Pod) => boolean,
  nowMs: number,
  correctMs = (dateMs: number) => dateMs,
): TaintEvictionPlan {
  const evict: Pod[] = [];
  let recheckMs: number | undefined;
  for (const pod of pods) {
    if (pod.metadata.deletionTimestamp !== undefined || isPodFinished(pod)) continue;
    const waitMs = msUntilEviction(
      pod,
      isTied(pod) || awaitsNamedBoard(pod) ? taints.filter(({ taint }) => !isBoardAwayTaint(taint)) : taints,
      nowMs,
      correctMs,
    );
    if (waitMs === undefined) continue;
    if (waitMs <= 0) evict.push(pod);
    else recheckMs = Math.min(waitMs, recheckMs ?? waitMs);
  }
  return { evict, recheckMs };
}

/**
 * Whether the pod's template names its board, which has not seen the pod yet. Its replacement would be bound to the same board,
 * and each evicted pod would stay until that returns.
 */
function awaitsNamedBoard(pod: Pod): boolean {
  const { phase, conditions } = pod.status;
  const isScheduled = findCondition(conditions, "PodScheduled") !== undefined;
  return controllerOf(pod) !== undefined && phase === "Pending" && !isScheduled;
}

function isBoardAwayTaint({ key }: Taint): boolean {
  return key === notReadyTaint || key === unreachableTaint;
}

/** How much longer the pod tolerates all taints; undefined if for ever. */
function msUntilEviction(
  pod: Pod,
  taints: readonly TimedTaint[],
  nowMs: number,
  correctMs: (dateMs: number) => number,
): number | undefined {
  const { tolerations = [] } = pod.spec;
  const waits = taints.flatMap(({ taint, sinceMs }) => {
    const toleration = tolerations.find((each) => toleratesTaint(each, taint));
    return toleration === undefined
      ? 0
      : (remainingTolerationMs(toleration, Math.max(correctMs(sinceMs), correctMs(bindingTimeMs(pod))), nowMs) ?? []);
  });
  return waits.length === 0 ? undefined : Math.min(...waits);
}

function remainingTolerationMs({ tolerationSeconds }: Toleration, sinceMs: number, nowMs: number): number | undefined {
  if (tolerationSeconds === undefined) return undefined;
  const wholeMs = Math.max(0, tolerationSeconds) * 1000;
  // Limit the wait to `tolerationSeconds`, because an earlier leader's clock may have been ahead.
  return Math.min(wholeMs, sinceMs + wholeMs - nowMs);
}

/** Returns when the pod was bound. The toleration time of a pod bound after the taint starts then. */
function bindingTimeMs({ metadata, status }: Pod): number {
  const bound = findCondition(status.conditions, "PodScheduled")?.lastTransitionTime ?? metadata.creationTimestamp;
  return parseTime(bound ?? "") ?? 0;
}
