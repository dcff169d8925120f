/** Computes the next sizes of the ReplicaSets during a rollout, from their sizes and available pods. */
import type { Deployment } from "../../api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "../../api/kinds/apps/replica-set.ts";
import { rolloutLimits } from "./limits.ts";
import { availablePods, currentSizes, type Sizes, sum } from "./sizes.ts";

/**
 * Removes as many old pods as the limits allow, starting with those that do not work, and adds new ones in their place.
 * `old` starts with the sets to be emptied first.
 */
export function rollingSizes(deployment: Deployment, current: ReplicaSet, old: readonly ReplicaSet[]): Sizes {
  const { replicas } = deployment.spec;
  const { maxSurge, minAvailable } = rolloutLimits(deployment);
  const sizes = currentSizes([...old, current]);
  const shrink = (set: ReplicaSet, countMax: number): number => {
    const size = sizes.get(set) ?? 0;
    const count = Math.max(0, Math.min(size, countMax));
    sizes.set(set, size - count);
    return count;
  };

  // Old pods that do not work may recover, so as many as the minimum needs stay until new ones are available.
  let removable = sum(old.map((set) => set.spec.replicas)) + availablePods(current) - minAvailable;
  for (const set of old) removable -= shrink(set, Math.min(removable, set.spec.replicas - availablePods(set)));
  let spare = sum([...old, current].map(availablePods)) - minAvailable;
  for (const set of old) spare -= shrink(set, spare);

  const growthMax = replicas + maxSurge - sum(sizes.values());
  sizes.set(current, Math.min(replicas, current.spec.replicas + Math.max(0, growthMax)));
  return sizes;
}

/** Scales old sets to 0. The current set gets its pods once `isClear`: when no old pod can still run. */
export function recreatedSizes(
  { spec }: Deployment,
  current: ReplicaSet,
  old: readonly ReplicaSet[],
  isClear: boolean,
): Sizes {
  return new Map([
    ...old.map((set) => [set, 0] as const),
    [current, isClear ? spec.replicas : Math.min(spec.replicas, current.spec.replicas)],
  ]);
}
