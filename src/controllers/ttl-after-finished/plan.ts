/** Decides when a finished Job is deleted. */
import type { Job } from "#api/kinds/batch/job.ts";
import { parseTime } from "#api/meta/time.ts";

/** How much longer the Job is kept; undefined if it still runs, or has no `ttlSecondsAfterFinished`. */
export function remainingTtlMs(
  { metadata, spec, status }: Job,
  measureAgeMs: (dateMs: number) => number,
): number | undefined {
  const { ttlSecondsAfterFinished } = spec;
  const end = status.conditions?.find(
    ({ type, status: isTrue }) => (type === "Complete" || type === "Failed") && isTrue === "True",
  );
  if (ttlSecondsAfterFinished === undefined || end === undefined || metadata.deletionTimestamp !== undefined)
    return undefined;
  return Math.max(0, ttlSecondsAfterFinished * 1000 - measureAgeMs(parseTime(end.lastTransitionTime ?? "") ?? 0));
}
