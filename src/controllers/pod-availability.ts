/** How long a pod must still stay ready until it counts as available. */
import type { Pod } from "../api/kinds/pod.ts";
import { findCondition } from "../api/meta/condition.ts";
import { parseTime } from "../api/meta/time.ts";

/**
 * Milliseconds until the pod counts as available if it stays ready; 0 if it is available, undefined if it is not ready.
 */
export function availableInMs(pod: Pod, minReadySeconds: number, nowMs: number): number | undefined {
  const ready = findCondition(pod.status.conditions, "Ready");
  if (ready?.status !== "True") return undefined;
  if (minReadySeconds === 0) return 0;
  const sinceMs = parseTime(ready.lastTransitionTime ?? "");
  // Without a time, do not wait. Otherwise wait at most `minReadySeconds`, as the board's clock may be ahead.
  if (sinceMs === undefined) return 0;
  return Math.min(minReadySeconds * 1000, Math.max(0, sinceMs + minReadySeconds * 1000 - nowMs));
}
