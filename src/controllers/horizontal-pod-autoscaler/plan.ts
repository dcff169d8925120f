/** Decides the next number of replicas of an autoscaler's target, and the autoscaler's status and events. */
import type { HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Fact, withAutoscalerConditions } from "./conditions.ts";
import { type Failure, type Proposal, proposeReplicas, type Reading } from "./proposals.ts";
import {
  appendToHistory,
  applyScalingLimits,
  applyStabilizationWindow,
  type ScalingContext,
  type ScalingHistory,
} from "./scaling-limits.ts";
import { withoutSmallChanges } from "./small-changes.ts";

export type Target =
  | {
      readonly type: "found";
      readonly desired: number;
      readonly observed: number;
      /** The label selector of the target's pods, as a query string. */
      readonly selector: string | undefined;
    }
  /** The target cannot be read. `why` gives the cause and the remedy. */
  | { readonly type: "missing"; readonly why: string };

export interface AutoscalerSnapshot {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly target: Target;
  /** The pods that the target's selector matches. */
  readonly pods: readonly Pod[];
  /** Keys of all autoscalers that scale these pods, including this one. */
  readonly autoscalers: readonly string[];
  /** One reading for each metric, in the same order; empty if `needsMetrics` returned false. */
  readonly readings: readonly Reading[];
  readonly history: ScalingHistory;
  readonly nowMs: number;
  /** The time of a monotonic clock. */
  readonly monotonicMs: number;
}

export interface AutoscalerEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

export interface AutoscalerPlan {
  /** The new number of replicas; undefined if it does not change. */
  readonly scaleTo: number | undefined;
  /** The reason for scaling. */
  readonly cause: string;
  /** The status after the target has been scaled. */
  readonly status: HorizontalPodAutoscaler["status"];
  readonly events: readonly AutoscalerEvent[];
  readonly history: ScalingHistory;
}

/** Whether metrics can affect the result, and so must be read. */
export function needsMetrics({ spec }: HorizontalPodAutoscaler, target: Target): boolean {
  if (target.type === "missing" || target.selector === undefined) return false;
  return target.desired >= spec.minReplicas && target.desired <= spec.maxReplicas;
}

export function planAutoscaler(snapshot: AutoscalerSnapshot): AutoscalerPlan {
  const { autoscaler, target } = snapshot;
  const { minReplicas, maxReplicas } = autoscaler.spec;
  if (target.type === "missing") {
    const message = `the HPA controller was unable to get the target's current scale: ${target.why}`;
    const fact: Fact = { type: "AbleToScale", isTrue: false, reason: "FailedGetScale", message };
    return planWithoutScaling(snapshot, [fact], [warningEvent("FailedGetScale", target.why)]);
  }
  const { desired } = target;
  if (desired === 0) {
    const message = "scaling is disabled since the replica count of the target is zero";
    return planWithoutScaling(snapshot, [
      gotScale,
      { type: "ScalingActive", isTrue: false, reason: "ScalingDisabled", message },
    ]);
  }
  if (desired > maxReplicas)
    return planRescale(snapshot, desired, maxReplicas, "Current number of replicas above Spec.MaxReplicas");
  if (desired < minReplicas)
    return planRescale(snapshot, desired, minReplicas, "Current number of replicas below Spec.MinReplicas");
  const ambiguity = planIfSelectorUnusable(snapshot, target.selector);
  return ambiguity ?? planFromMetrics(snapshot, target);
}

const gotScale: Fact = {
  type: "AbleToScale",
  isTrue: true,
  reason: "SucceededGetScale",
  message: "the HPA controller was able to get the target's current scale",
};

function warningEvent(reason: string, message: string): AutoscalerEvent {
  return { type: "Warning", reason, message };
}

/** Returns a plan without scaling if the selector is missing, or if several autoscalers scale the same pods. */
function planIfSelectorUnusable(
  snapshot: AutoscalerSnapshot,
  selector: string | undefined,
): AutoscalerPlan | undefined {
  if (selector === undefined) {
    const message = "the HPA target's scale is missing a selector";
    const fact: Fact = { type: "ScalingActive", isTrue: false, reason: "InvalidSelector", message };
    return planWithoutScaling(snapshot, [gotScale, fact], [warningEvent("SelectorRequired", "selector is required")]);
  }
  if (snapshot.autoscalers.length < 2) return undefined;
  const all = snapshot.autoscalers.toSorted().join(" ");
  const message = `pods by selector ${selector} are controlled by multiple HPAs: [${all}]. Delete all but one of them`;
  const fact: Fact = { type: "ScalingActive", isTrue: false, reason: "AmbiguousSelector", message };
  return planWithoutScaling(snapshot, [gotScale, fact], [warningEvent("AmbiguousSelector", message)]);
}

function planFromMetrics(snapshot: AutoscalerSnapshot, target: Extract<Target, { type: "found" }>): AutoscalerPlan {
  const { autoscaler, readings, monotonicMs } = snapshot;
  const { metrics = [], behavior, minReplicas, maxReplicas } = autoscaler.spec;
  const { desired: replicas } = target;
  const proposals = metrics.map((metric, index) =>
    proposeReplicas(metric, readings[index] ?? { type: "failed", why: "not measured" }, { ...snapshot, scale: target }),
  );
  const made = proposals.filter((proposal) => proposal.type === "made");
  const failed = proposals.filter((proposal) => proposal.type === "failed");
  const [first] = failed;
  const warnings = failed.map(({ reason, why }) => warningEvent(reason, why));
  const highest = made.reduce<(typeof made)[number] | undefined>(
    (best, proposal) => (best === undefined || proposal.replicas > best.replicas ? proposal : best),
    undefined,
  );
  // Never scale down while a metric is missing: that metric may be the one that needs the current replicas.
  if (highest === undefined || (first !== undefined && highest.replicas < replicas)) {
    const facts = first === undefined ? [gotScale] : [gotScale, metricFailureCondition(first)];
    const message = `invalid metrics (${failed.length} invalid out of ${metrics.length}), first error is: failed to get ${first?.subject} metric value: ${first?.why}`;
    return planWithoutScaling(
      snapshot,
      facts,
      [...warnings, warningEvent("FailedComputeMetricsReplicas", message)],
      proposals,
    );
  }
  // Start an empty history with the current replica count, so that a new leader does not scale down at once.
  const history =
    snapshot.history.recommendations.length > 0
      ? snapshot.history
      : appendToHistory(snapshot.history, { wanted: replicas, by: 0, atMs: monotonicMs });
  const context: ScalingContext = { behavior, history, minReplicas, maxReplicas, replicas, monotonicMs };
  const steady = applyStabilizationWindow(highest.replicas, context);
  const next = applyScalingLimits(steady.replicas, context);
  const facts: Fact[] = [
    { type: "AbleToScale", isTrue: true, reason: steady.reason, message: steady.message },
    {
      type: "ScalingActive",
      isTrue: true,
      reason: "ValidMetricFound",
      message: `the HPA was able to successfully calculate a replica count from ${highest.metric}`,
    },
    {
      type: "ScalingLimited",
      isTrue: next.replicas !== steady.replicas,
      reason: next.reason,
      message: next.message,
    },
  ];
  const noted = {
    ...snapshot,
    history: appendToHistory(history, { wanted: highest.replicas, by: 0, atMs: monotonicMs }),
  };
  if (next.replicas === replicas) return planWithoutScaling(noted, facts, warnings, proposals);
  const cause = next.replicas > replicas ? `${highest.metric} above target` : "All metrics below target";
  return planRescale(noted, replicas, next.replicas, cause, facts, warnings, proposals);
}

function metricFailureCondition({ reason, why }: Failure): Fact {
  const message = `the HPA was unable to compute the replica count: ${why}`;
  return { type: "ScalingActive", isTrue: false, reason, message };
}

function planWithoutScaling(
  { autoscaler, target, history, nowMs }: AutoscalerSnapshot,
  facts: readonly Fact[],
  events: readonly AutoscalerEvent[] = [],
  proposals: readonly Proposal[] = [],
): AutoscalerPlan {
  const { status, metadata } = autoscaler;
  const counts = target.type === "missing" ? {} : { currentReplicas: target.desired, desiredReplicas: target.desired };
  const { generation: observedGeneration } = metadata;
  const figures = { observedGeneration, ...counts, currentMetrics: currentMetricStatuses(proposals) };
  const next = withAutoscalerConditions({ ...status, ...figures }, facts, nowMs);
  return { scaleTo: undefined, cause: "", status: withoutSmallChanges(autoscaler, next), events, history };
}

function planRescale(
  { autoscaler, history, nowMs, monotonicMs }: AutoscalerSnapshot,
  from: number,
  to: number,
  cause: string,
  facts: readonly Fact[] = [],
  events: readonly AutoscalerEvent[] = [],
  proposals: readonly Proposal[] = [],
): AutoscalerPlan {
  const message = `the HPA controller was able to update the target scale to ${to}`;
  const done: Fact = { type: "AbleToScale", isTrue: true, reason: "SucceededRescale", message };
  const { generation: observedGeneration } = autoscaler.metadata;
  const counts = { observedGeneration, currentReplicas: from, desiredReplicas: to, lastScaleTime: formatTime(nowMs) };
  return {
    scaleTo: to,
    cause,
    status: withAutoscalerConditions(
      { ...autoscaler.status, ...counts, currentMetrics: currentMetricStatuses(proposals) },
      [...facts, done],
      nowMs,
    ),
    events: [...events, { type: "Normal", reason: "SuccessfulRescale", message: `New size: ${to}; reason: ${cause}` }],
    history: appendToHistory(history, { by: to - from, atMs: monotonicMs }),
  };
}

function currentMetricStatuses(proposals: readonly Proposal[]) {
  const figures = proposals.flatMap((proposal) => (proposal.type === "made" ? [proposal.status] : []));
  return figures.length === 0 ? undefined : figures;
}

/** The status and the event if the target could not be scaled as planned. */
export function planAfterFailedRescale(
  { autoscaler, history, nowMs }: AutoscalerSnapshot,
  { scaleTo, cause, status }: AutoscalerPlan,
  why: string,
): AutoscalerPlan {
  const message = `the HPA controller was unable to update the target scale: ${why}`;
  const fact: Fact = { type: "AbleToScale", isTrue: false, reason: "FailedUpdateScale", message };
  const { lastScaleTime, desiredReplicas } = autoscaler.status;
  return {
    scaleTo: undefined,
    cause,
    history,
    status: withAutoscalerConditions({ ...status, lastScaleTime, desiredReplicas }, [fact], nowMs),
    events: [warningEvent("FailedRescale", `New size: ${scaleTo}; reason: ${cause}; error: ${why}`)],
  };
}
