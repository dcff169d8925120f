/**
 * Computes how many replicas bring a per-pod metric to its target, with the rules and messages of Kubernetes' replica
 * calculator. Pods without a metric can only make the change smaller, never larger.
 */
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";
import { isWithinTolerance, type Tolerance } from "./tolerance.ts";

export interface PodValue {
  readonly milli: number;
  readonly measuredMs: number;
  readonly windowMs: number;
}

export interface PodsMetric {
  readonly pods: readonly Pod[];
  /** The metric's value for each pod, by pod name. */
  readonly values: ReadonlyMap<string, PodValue>;
  /** Whether the metric is CPU. Starting pods are then ignored, because their CPU use does not reflect the load. */
  readonly isCpu: boolean;
  readonly replicas: number;
  readonly tolerance: Tolerance;
  readonly nowMs: number;
}

export interface Measured {
  /** The metric divided by its target. */
  readonly ratio: number;
  readonly averageMilli: number;
  /** The usage as a percentage of the pods' requests. */
  readonly percent?: number;
}

/** Compares a metric with its target. */
export interface TargetComparison {
  /** Compares the pods' values, in thousandths by pod name, with the target. `values` is never empty. */
  measure(values: ReadonlyMap<string, number>): Measured;
  /** Returns the value to assume for a pod without a metric, when the other pods suggest scaling down. */
  assumed(pod: string): number;
}

export type Replicas =
  | { readonly type: "known"; readonly replicas: number; readonly measured: Measured }
  | { readonly type: "unknown"; readonly why: string };

export function replicasForPodMetric(metric: PodsMetric, comparison: TargetComparison): Replicas {
  const { pods, replicas, tolerance } = metric;
  if (pods.length === 0) return unknownReplicas("no pods returned by selector while calculating replica count");
  const { judged, starting, missing } = classifyPods(metric);
  if (judged.size === 0) return unknownReplicas("did not receive metrics for targeted pods (pods might be unready)");
  const measured = comparison.measure(judged);
  const { ratio } = measured;
  const unchanged: Replicas = { type: "known", replicas, measured };
  const countsStarting = ratio > 1 && starting.length > 0;
  if (!countsStarting && missing.length === 0) {
    if (isWithinTolerance(ratio, tolerance)) return unchanged;
    return { ...unchanged, replicas: Math.ceil(ratio * judged.size) };
  }
  const all = new Map(judged);
  if (ratio !== 1) for (const name of missing) all.set(name, ratio < 1 ? comparison.assumed(name) : 0);
  if (countsStarting) for (const name of starting) all.set(name, 0);
  const next = comparison.measure(all).ratio;
  const needed = Math.ceil(next * all.size);
  const turns = (ratio < 1 && next > 1) || (ratio > 1 && next < 1);
  const contradicts = (next < 1 && needed > replicas) || (next > 1 && needed < replicas);
  return isWithinTolerance(next, tolerance) || turns || contradicts ? unchanged : { ...unchanged, replicas: needed };
}

function unknownReplicas(why: string): Replicas {
  return { type: "unknown", why };
}

interface Divided {
  /** The usable metric values, in thousandths by pod name. */
  readonly judged: ReadonlyMap<string, number>;
  readonly starting: readonly string[];
  readonly missing: readonly string[];
}

/** Sorts pods into measured, starting and without a metric. Omits failed and terminating pods. */
function classifyPods(metric: PodsMetric): Divided {
  const judged = new Map<string, number>();
  const starting: string[] = [];
  const missing: string[] = [];
  for (const pod of metric.pods) {
    const { name, deletionTimestamp } = pod.metadata;
    if (deletionTimestamp !== undefined || pod.status.phase === "Failed") continue;
    const value = metric.values.get(name);
    if (pod.status.phase === "Pending") starting.push(name);
    else if (value === undefined) missing.push(name);
    else if (metric.isCpu && isStarting(pod, value, metric.nowMs)) starting.push(name);
    else judged.set(name, value.milli);
  }
  return { judged, starting, missing };
}

/** How long a pod may need more CPU for its start. */
const startMsMax = 300_000;
/** A pod that became unready within this time after its start counts as never ready. */
const firstReadinessMs = 30_000;

function isStarting({ status }: Pod, { measuredMs, windowMs }: PodValue, nowMs: number): boolean {
  const ready = findCondition(status.conditions, "Ready");
  const startedMs = parseTime(status.startTime ?? "");
  if (ready === undefined || startedMs === undefined) return true;
  const sinceMs = parseTime(ready.lastTransitionTime ?? "") ?? 0;
  const isUnready = ready.status === "False";
  if (nowMs < startedMs + startMsMax && !isFromFuture(startedMs, nowMs))
    return isUnready || measuredMs < sinceMs + windowMs;
  return isUnready && sinceMs < startedMs + firstReadinessMs;
}
