/** Computes the next sizes of the ReplicaSets during a rollout, from their sizes and available pods. */

import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { rolloutLimits } from "./limits.ts";
import { availablePods, currentSizes, type Sizes, sum } from "./sizes.ts";

/**
 * Computes the next ReplicaSet sizes of a rolling update: removes as many old pods as the limits allow, unavailable
 * ones first, and adds new ones. The sets in `old` are scaled down in their order.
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

  // Unavailable old pods may recover, so keep enough of them for `minAvailable` until new pods are available.
  let removable = sum(old.map((set) => set.spec.replicas)) + availablePods(current) - minAvailable;
  for (const set of old) removable -= shrink(set, Math.min(removable, set.spec.replicas - availablePods(set)));
  let spare = sum([...old, current].map(availablePods)) - minAvailable;
  for (const set of old) spare -= shrink(set, spare);

  const growthMax = replicas + maxSurge - sum(sizes.values());
  sizes.set(current, Math.min(replicas, current.spec.replicas + Math.max(0, growthMax)));
  return sizes;
}

/** Computes the sizes for `Recreate`: old sets get 0, and the new one grows once `isClear` (no old pod can still run). */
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

/** Computes the sizes while the old pods wait for their successors: each set keeps its pods, up to `replicas`. */
export function waitingSizes({ spec }: Deployment, current: ReplicaSet, old: readonly ReplicaSet[]): Sizes {
  return new Map([...old, current].map((set) => [set, Math.min(spec.replicas, set.spec.replicas)]));
}

/** Shrinks no old set below its number of `busy` pods. The current set grows by as much less. */
export function keepBusyPods(sizes: Sizes, current: ReplicaSet, busy: readonly Pod[]): Sizes {
  const limited = new Map(sizes);
  let kept = 0;
  for (const [set, size] of sizes) {
    const own = busy.filter((pod) => controllerOf(pod)?.uid === set.metadata.uid);
    const sizeMin = Math.min(set.spec.replicas, own.length);
    if (set === current || sizeMin <= size) continue;
    limited.set(set, sizeMin);
    kept += sizeMin - size;
  }
  const size = sizes.get(current);
  return size === undefined
    ? limited
    : limited.set(current, Math.max(Math.min(size, current.spec.replicas), size - kept));
}
