/** The current and the desired number of pods of each ReplicaSet of a Deployment. */
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";

/** The number of replicas for each ReplicaSet. */
export type Sizes = ReadonlyMap<ReplicaSet, number>;

export function currentSizes(sets: readonly ReplicaSet[]): Map<ReplicaSet, number> {
  return new Map(sets.map((set) => [set, set.spec.replicas]));
}

/**
 * The number of pods that certainly stay available. The status may still count pods that the set is about to remove.
 */
export function availablePods({ spec, status }: ReplicaSet): number {
  return Math.min(spec.replicas, status.availableReplicas ?? 0);
}

/** Whether the set has no pods and will create none. */
export function isScaledToZero({ metadata, spec, status }: ReplicaSet): boolean {
  const isObserved = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return isObserved && spec.replicas === 0 && status.replicas === 0;
}

export function sum(numbers: Iterable<number>): number {
  let total = 0;
  for (const number of numbers) total += number;
  return total;
}
