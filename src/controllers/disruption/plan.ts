/** Computes how many pods of a PodDisruptionBudget may be evicted. Pure; follows Kubernetes' disruption controller. */
import type { Pod } from "#api/kinds/pod.ts";
import type { PodDisruptionBudget } from "#api/kinds/policy/pod-disruption-budget.ts";
import { isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";

/** If a pod is not deleted within this time after its eviction was granted, it counts as healthy again. */
const deletionMsMax = 120_000;

type Status = PodDisruptionBudget["status"];

/** The number of replicas that the owners of the pods ask for in total, or why it is unknown. */
export type Scale =
  { readonly type: "known"; readonly replicas: number } | { readonly type: "unknown"; readonly why: string };

export interface BudgetSnapshot {
  readonly budget: PodDisruptionBudget;
  /** Pods that the budget selects. */
  readonly pods: readonly Pod[];
  /** The owners' desired replicas. Used only for `maxUnavailable`, or for a percentage in `minAvailable`. */
  readonly scale: Scale;
  readonly nowMs: number;
}

export interface BudgetPlan {
  readonly status: Status;
  /** Time until the next reconcile, even if nothing changes: a granted eviction may not have happened. */
  readonly recheckMs: number | undefined;
}

/** Whether the budget needs the desired number of pods rather than the current one. */
export function needsOwnerScale({ spec }: PodDisruptionBudget): boolean {
  return spec.maxUnavailable !== undefined || typeof spec.minAvailable === "string";
}

export function planBudget({ budget, pods, scale, nowMs }: BudgetSnapshot): BudgetPlan {
  if (needsOwnerScale(budget) && scale.type === "unknown")
    return { status: syncFailedStatus(budget, scale.why, nowMs), recheckMs: undefined };
  const replicas = scale.type === "known" ? scale.replicas : 0;
  const { expectedPods, desiredHealthy } = computeDesiredPodCounts(budget, pods.length, replicas);
  const { disruptedPods, recheckMs } = pendingEvictions(budget.status, pods, nowMs);
  const currentHealthy = pods.filter((pod) => isHealthy(pod, disruptedPods)).length;
  const disruptionsAllowed = expectedPods <= 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
  const observedGeneration = budget.metadata.generation;
  const isAllowed = disruptionsAllowed > 0;
  const condition = {
    type: "DisruptionAllowed",
    status: isAllowed ? "True" : "False",
    reason: isAllowed ? "SufficientPods" : "InsufficientPods",
    message: "",
    observedGeneration,
  } as const;
  const conditions = withCondition(budget.status.conditions, condition, formatTime(nowMs));
  const counts = { disruptionsAllowed, currentHealthy, desiredHealthy, expectedPods };
  const remembered = Object.keys(disruptedPods).length > 0 ? { disruptedPods } : {};
  return { status: { ...counts, observedGeneration, conditions, ...remembered }, recheckMs };
}

function computeDesiredPodCounts({ spec }: PodDisruptionBudget, podCount: number, replicas: number) {
  const { maxUnavailable, minAvailable } = spec;
  if (maxUnavailable !== undefined) {
    const missing = resolvePercent(maxUnavailable, replicas, "up") ?? 0;
    return { expectedPods: replicas, desiredHealthy: Math.max(0, replicas - missing) };
  }
  if (typeof minAvailable === "number") return { expectedPods: podCount, desiredHealthy: minAvailable };
  if (minAvailable === undefined) return { expectedPods: 0, desiredHealthy: 0 };
  return { expectedPods: replicas, desiredHealthy: resolvePercent(minAvailable, replicas, "up") ?? replicas };
}

/** Pods whose eviction was granted recently and that are neither gone nor being deleted. */
function pendingEvictions({ disruptedPods = {} }: Status, pods: readonly Pod[], nowMs: number) {
  const waiting: Record<string, string> = {};
  let recheckMs: number | undefined;
  for (const { metadata } of pods) {
    const grantedAt = disruptedPods[metadata.name];
    if (grantedAt === undefined || metadata.deletionTimestamp !== undefined) continue;
    const grantedMs = parseTime(grantedAt) ?? 0;
    const leftMs = grantedMs + deletionMsMax - nowMs;
    if (leftMs < 0 || isFromFuture(grantedMs, nowMs)) continue;
    waiting[metadata.name] = grantedAt;
    recheckMs = Math.min(recheckMs ?? leftMs, leftMs);
  }
  return { disruptedPods: waiting, recheckMs: recheckMs === undefined ? undefined : recheckMs + 1 };
}

function isHealthy({ metadata, status }: Pod, disruptedPods: Readonly<Record<string, string>>): boolean {
  if (metadata.deletionTimestamp !== undefined || Object.hasOwn(disruptedPods, metadata.name)) return false;
  return isConditionTrue(status.conditions, "Ready");
}

/** Returns a status that forbids all evictions, because the desired number of pods is unknown. */
function syncFailedStatus({ status, metadata }: PodDisruptionBudget, why: string, nowMs: number): Status {
  const observedGeneration = status.observedGeneration ?? metadata.generation;
  const condition = {
    type: "DisruptionAllowed",
    status: "False",
    reason: "SyncFailed",
    message: why,
    observedGeneration,
  } as const;
  const conditions = withCondition(status.conditions, condition, formatTime(nowMs));
  return { ...status, disruptionsAllowed: 0, conditions };
}
