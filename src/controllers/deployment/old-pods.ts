/** Whether pods of earlier templates may still run: the strategy `Recreate` waits for their end. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";

export interface OldPods {
  readonly mayRun: boolean;
  /** Time until the grace period of a pod on an offline board ends. The rollout then stops waiting for the pod. */
  readonly recheckMs: number | undefined;
}

/** Checks whether any of the pods may still be running. `boardsAway` are the nodes that are not Ready. */
export function observeOldPods(pods: readonly Pod[], boardsAway: ReadonlySet<string>, nowMs: number): OldPods {
  let mayRun = false;
  let recheckMs: number | undefined;
  for (const pod of pods) {
    if (isPodFinished(pod)) continue;
    const endsAtMs = boardsAway.has(pod.spec.nodeName ?? "") ? deletionTimeMs(pod, nowMs) : undefined;
    if (endsAtMs !== undefined && endsAtMs <= nowMs) continue;
    mayRun = true;
    if (endsAtMs !== undefined) recheckMs = Math.min(recheckMs ?? Number.POSITIVE_INFINITY, endsAtMs - nowMs);
  }
  return { mayRun, recheckMs };
}

/** The end of a deleted pod's grace period; now if a clock that was ahead has dated the deletion. */
function deletionTimeMs({ metadata }: Pod, nowMs: number): number | undefined {
  const endMs = parseTime(metadata.deletionTimestamp ?? "");
  const graceMs = (metadata.deletionGracePeriodSeconds ?? 0) * 1000;
  return endMs !== undefined && isFromFuture(endMs - graceMs, nowMs) ? nowMs : endMs;
}
