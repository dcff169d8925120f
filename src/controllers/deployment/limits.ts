/** How many pods an update may add or take away. */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";

export interface RolloutLimits {
  /** Number of pods allowed beyond the desired number. */
  readonly maxSurge: number;
  /** Number of pods that must be available at any time. */
  readonly minAvailable: number;
}

export function rolloutLimits({ spec: { replicas, strategy } }: Deployment): RolloutLimits {
  if (strategy.type === "Recreate") return { maxSurge: 0, minAvailable: replicas };
  const maxSurge = resolvePercent(strategy.rollingUpdate?.maxSurge ?? "25%", replicas, "up") ?? 0;
  const maxUnavailable = resolvePercent(strategy.rollingUpdate?.maxUnavailable ?? "25%", replicas, "down") ?? 0;
  // With few replicas, `maxSurge` and `maxUnavailable` may both round to 0, and no pod could ever be replaced.
  const unavailable = maxSurge === 0 && maxUnavailable === 0 ? 1 : maxUnavailable;
  return { maxSurge, minAvailable: Math.max(0, replicas - unavailable) };
}
