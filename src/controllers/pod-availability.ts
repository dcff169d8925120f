/** How long a pod must still stay ready until it counts as available. */
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";

/**
 * Milliseconds until the pod counts as available if it stays ready; 0 if it is available, undefined if it is not ready.
 */
export function availableInMs(pod: Pod, minReadySeconds: number, nowMs: number): number | undefined {
  const ready = findCondition(pod.status.conditions, "Ready");
  if (ready?.status !== "True") return undefined;
  if (minReadySeconds === 0) return 0;
  const sinceMs = parseTime(ready.lastTransitionTime ?? "");
  // Without a time that can be right, do not wait. Else wait at most `minReadySeconds`, as clocks differ a little.
  if (sinceMs === undefined || isFromFuture(sinceMs, nowMs)) return 0;
  return Math.min(minReadySeconds * 1000, Math.max(0, sinceMs + minReadySeconds * 1000 - nowMs));
}
