/** Limits how fast the number of replicas changes, by earlier recommendations and by recent changes. */
import {
  type ScalingBehavior,
  type ScalingRules,
  scalingBehaviorSchema,
} from "#api/kinds/autoscaling/scaling-behavior.ts";

/** The recent recommendations and changes of an autoscaler, with times of a monotonic clock. */
export interface ScalingHistory {
  readonly recommendations: readonly { readonly atMs: number; readonly replicas: number }[];
  /** Recent scaling changes. `by` is positive when replicas were added. */
  readonly changes: readonly { readonly atMs: number; readonly by: number }[];
}

export const noHistory: ScalingHistory = { recommendations: [], changes: [] };

export interface ScalingContext {
  readonly behavior: ScalingBehavior | undefined;
  readonly history: ScalingHistory;
  readonly minReplicas: number;
  readonly maxReplicas: number;
  readonly replicas: number;
  readonly monotonicMs: number;
}

/** A number of replicas, with the Kubernetes reason and message that explain it. */
interface Step {
  readonly replicas: number;
  readonly reason: string;
  readonly message: string;
}

const defaults = scalingBehaviorSchema.parse({});
/** The default window for scaling down, because falling load often rises again. */
const downWindowSeconds = 300;
/** How long the history is kept: the longest possible stabilization window or policy period. */
const rememberedMs = 3_600_000;

function scalingRulesFor(behavior: ScalingBehavior | undefined, way: "scaleUp" | "scaleDown"): ScalingRules {
  return behavior?.[way] ?? defaults[way] ?? {};
}

/**
 * Applies the stabilization window of the direction: the change is no larger than any recommendation in the window.
 */
export function applyStabilizationWindow(
  wanted: number,
  { behavior, history, replicas, monotonicMs }: ScalingContext,
): Step {
  const within = (seconds: number) =>
    history.recommendations.filter(({ atMs }) => atMs > monotonicMs - seconds * 1000).map((past) => past.replicas);
  const upWindow = scalingRulesFor(behavior, "scaleUp").stabilizationWindowSeconds ?? 0;
  const downWindow = scalingRulesFor(behavior, "scaleDown").stabilizationWindowSeconds ?? downWindowSeconds;
  const lowest = Math.min(wanted, ...within(upWindow));
  const highest = Math.max(wanted, ...within(downWindow));
  const steady = Math.min(Math.max(replicas, lowest), highest);
  if (steady === wanted) {
    return { replicas: steady, reason: "ReadyForNewScale", message: "recommended size matches current size" };
  }
  const [way, found, applied] = wanted >= replicas ? ["Up", "lower", "lowest"] : ["Down", "higher", "highest"];
  const message = `recent recommendations were ${found} than current one, applying the ${applied} recent recommendation`;
  return { replicas: steady, reason: `Scale${way}Stabilized`, message };
}

/** Applies the autoscaler's minimum and maximum, and its scaling policies. */
export function applyScalingLimits(wanted: number, context: ScalingContext): Step {
  const { replicas, minReplicas, maxReplicas } = context;
  if (wanted > replicas) {
    const limit = Math.max(replicas, replicaLimitFromPolicies(context, "scaleUp"));
    const most = Math.min(limit, maxReplicas);
    if (wanted > most)
      return limit < maxReplicas
        ? { replicas: most, reason: "ScaleUpLimit", message: rateLimitMessage("increasing") }
        : { replicas: most, reason: "TooManyReplicas", message: outOfRangeMessage("more than the maximum") };
  }
  if (wanted < replicas) {
    const limit = Math.min(replicas, replicaLimitFromPolicies(context, "scaleDown"));
    const least = Math.max(limit, minReplicas);
    if (wanted < least)
      return limit > minReplicas
        ? { replicas: least, reason: "ScaleDownLimit", message: rateLimitMessage("decreasing") }
        : { replicas: least, reason: "TooFewReplicas", message: outOfRangeMessage("less than the minimum") };
  }
  return {
    replicas: wanted,
    reason: "DesiredWithinRange",
    message: "the desired count is within the acceptable range",
  };
}

const rateLimitMessage = (how: string) => `the desired replica count is ${how} faster than the maximum scale rate`;
const outOfRangeMessage = (how: string) => `the desired replica count is ${how} replica count`;

/**
 * The number of replicas that the policies allow now, counted from the number at the start of each policy's period.
 */
function replicaLimitFromPolicies(
  { behavior, history, replicas, monotonicMs }: ScalingContext,
  way: "scaleUp" | "scaleDown",
): number {
  const { selectPolicy = "Max", policies = [] } = scalingRulesFor(behavior, way);
  if (selectPolicy === "Disabled") return replicas;
  const isUp = way === "scaleUp";
  const allowed = policies.map(({ type, value, periodSeconds }) => {
    const recent = history.changes.filter(({ atMs }) => atMs > monotonicMs - periodSeconds * 1000);
    const before = replicas - recent.reduce((sum, { by }) => sum + by, 0);
    if (type === "Pods") return isUp ? before + value : before - value;
    // Round away from the current count, or a percentage of a few replicas might never allow a change.
    return isUp ? Math.ceil((before * (100 + value)) / 100) : Math.floor((before * (100 - value)) / 100);
  });
  // The policy with the largest change gives the highest number when scaling up, and the lowest when scaling down.
  return isUp === (selectPolicy === "Max") ? Math.max(...allowed) : Math.min(...allowed);
}

/** Adds an entry to the history, and drops old ones. `wanted` is the recommendation before stabilization. */
export function appendToHistory(
  { recommendations, changes }: ScalingHistory,
  { wanted, by, atMs }: { readonly wanted?: number; readonly by: number; readonly atMs: number },
): ScalingHistory {
  const isRecent = (past: { readonly atMs: number }) => past.atMs > atMs - rememberedMs;
  return {
    recommendations: [
      ...recommendations.filter(isRecent),
      ...(wanted === undefined ? [] : [{ atMs, replicas: wanted }]),
    ],
    changes: [...changes.filter(isRecent), ...(by === 0 ? [] : [{ atMs, by }])],
  };
}
