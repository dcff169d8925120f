/** Computes the sizes of the ReplicaSets after `replicas` was changed. The rollout pauses for this step. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { desiredReplicasKey, maxReplicasKey, readCountAnnotation } from "./annotations.ts";
import { rolloutLimits } from "./limits.ts";
import { availablePods, currentSizes, type Sizes, sum } from "./sizes.ts";

/** Whether `replicas` has changed since the sets got their sizes. */
export function isRescaled({ spec }: Deployment, sets: readonly ReplicaSet[]): boolean {
  return sets.some((set) => {
    const desired = readCountAnnotation(set, desiredReplicasKey);
    return set.spec.replicas > 0 && desired !== undefined && desired !== spec.replicas;
  });
}

/**
 * Computes the ReplicaSet sizes after `replicas` has changed. If several sets have pods, they share the change in
 * proportion to their sizes, so that a broken new template does not get more than its share.
 */
export function rescaledSizes(
  deployment: Deployment,
  current: ReplicaSet | undefined,
  old: readonly ReplicaSet[],
): Sizes {
  const { replicas, strategy } = deployment.spec;
  const sets = current === undefined ? old : [...old, current];
  const active = sets.filter((set) => set.spec.replicas > 0);
  const sizes = currentSizes(sets);
  const only = active.length > 1 ? undefined : (active[0] ?? sets.at(-1));
  if (only !== undefined) return sizes.set(only, replicas);
  if (current !== undefined && isAtFullSize(deployment, current)) {
    for (const set of old) sizes.set(set, 0);
    return sizes;
  }
  return strategy.type === "RollingUpdate" ? new Map([...sizes, ...proportionalSizes(deployment, active)]) : sizes;
}

/**
 * Scales the ReplicaSets in proportion to their sizes. `active` is sorted oldest first. The rounding remainder goes to
 * the largest set.
 */
function proportionalSizes(deployment: Deployment, active: readonly ReplicaSet[]): Sizes {
  const { replicas } = deployment.spec;
  const podsMax = replicas === 0 ? 0 : replicas + rolloutLimits(deployment).maxSurge;
  const missing = podsMax - sum(active.map((set) => set.spec.replicas));
  // Of equally large sets, the newest grows first and the oldest shrinks first.
  const inTurn = (missing > 0 ? active.toReversed() : [...active]).sort((a, b) => b.spec.replicas - a.spec.replicas);
  const sizes = new Map<ReplicaSet, number>();
  let left = missing;
  for (const set of inTurn) {
    const podsMaxBefore = readCountAnnotation(set, maxReplicasKey) || deployment.status.replicas || podsMax;
    const share = Math.round((set.spec.replicas * podsMax) / podsMaxBefore) - set.spec.replicas;
    const change = missing > 0 ? Math.min(Math.max(0, share), left) : Math.max(Math.min(0, share), left);
    sizes.set(set, set.spec.replicas + change);
    left -= change;
  }
  const [largest] = inTurn;
  if (largest !== undefined) sizes.set(largest, Math.max(0, (sizes.get(largest) ?? 0) + left));
  return sizes;
}

function isAtFullSize({ spec }: Deployment, set: ReplicaSet): boolean {
  return (
    set.spec.replicas === spec.replicas &&
    readCountAnnotation(set, desiredReplicasKey) === spec.replicas &&
    availablePods(set) === spec.replicas
  );
}
