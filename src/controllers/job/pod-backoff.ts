/** Computes how long a Job waits before it replaces failed pods. */

import type { Pod } from "#api/kinds/pod.ts";
import { isDisrupted } from "#api/kinds/pod-disruption.ts";
import { doublingMs } from "#lib/backoff.ts";
import { earlierFailures, endedAtMs, hasFailed } from "./job-pod.ts";
import type { Tally } from "./tally.ts";

const delays = { delayMsMin: 10_000, delayMsMax: 600_000 };

/**
 * Returns the remaining back-off before failed pods are replaced: 10 s, doubled for each further failure since the last
 * success. It is computed from the pods, so it survives a change of leader. Disrupted pods cause no back-off.
 */
export function replacementWaitMs({ job, pods, nowMs }: Tally): number {
  const successes = pods.filter(({ status }) => status.phase === "Succeeded").map((pod) => endedAtMs(pod, nowMs));
  const lastSuccessMs = Math.max(0, ...successes);
  const failures = pods
    .filter((pod) => hasFailed(job, pod) && !isDisrupted(pod))
    .map((pod) => endedAtMs(pod, nowMs))
    .filter((ms) => ms > lastSuccessMs);
  return remainingBackoffMs(failures.length, Math.max(0, ...failures), nowMs);
}

/** Returns the remaining back-off for one index of an indexed Job. `failed` is the index's last failed pod. */
export function indexWaitMs(failed: Pod | undefined, nowMs: number): number {
  if (failed === undefined || isDisrupted(failed)) return 0;
  const { counted, ignored } = earlierFailures(failed);
  return remainingBackoffMs(counted + ignored + 1, endedAtMs(failed, nowMs), nowMs);
}

function remainingBackoffMs(failures: number, lastMs: number, nowMs: number): number {
  if (failures === 0) return 0;
  return Math.max(0, lastMs + doublingMs(delays, failures - 1) - nowMs);
}
