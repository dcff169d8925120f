/** Reads the state of a CronJob from its Jobs. */

import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { zonedTime } from "#api/rules/cron-job/time-zone.ts";
import { isFromFuture } from "#lib/dates.ts";
import { ownValue } from "#lib/own-value.ts";
import { controllerReference } from "../pod-from-template.ts";

const scheduledKey = "batch.kubernetes.io/cronjob-scheduled-timestamp";

/** Returns the Job's scheduled time; undefined for a Job that was created manually from the CronJob. */
export function scheduledTimeMs({ metadata }: Job): number | undefined {
  return parseTime(ownValue(metadata.annotations, scheduledKey) ?? "");
}

export function hasSucceeded({ status }: Job): boolean {
  return isConditionTrue(status.conditions, "Complete");
}

export function hasFailed({ status }: Job): boolean {
  return isConditionTrue(status.conditions, "Failed");
}

/** Whether the Job is still running. False once it is being deleted, even if its pods have not ended yet. */
export function isActive(job: Job): boolean {
  return !hasSucceeded(job) && !hasFailed(job) && job.metadata.deletionTimestamp === undefined;
}

/** Finished Jobs beyond the CronJob's history limits, the oldest first. Those from the future are the oldest. */
export function jobsBeyondHistoryLimit(
  { spec }: CronJob,
  jobs: readonly Job[],
  nowMs: number | undefined,
): readonly Job[] {
  const age = ({ status: { startTime = "" }, metadata }: Job) => {
    const isMisdated = nowMs !== undefined && isFromFuture(parseTime(startTime) ?? 0, nowMs);
    return `${isMisdated ? "" : startTime} ${metadata.name}`;
  };
  const beyond = (some: readonly Job[], kept: number) =>
    some
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .toSorted((one, other) => (age(one) < age(other) ? -1 : 1))
      .slice(0, Math.max(0, some.length - kept));
  return [
    ...beyond(jobs.filter(hasSucceeded), spec.successfulJobsHistoryLimit),
    ...beyond(jobs.filter(hasFailed), spec.failedJobsHistoryLimit),
  ];
}

/** Builds the Job for a scheduled time. The name is derived from the time, so a new leader creates no duplicate. */
export function buildScheduledJob(cronJob: CronJob, atMs: number): Job {
  const { metadata, spec } = cronJob;
  const { labels, annotations } = spec.jobTemplate.metadata;
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      name: `${metadata.name}-${Math.floor(atMs / 60_000)}`,
      ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
      ...(labels !== undefined && { labels }),
      annotations: { ...annotations, [scheduledKey]: formatLocalTime(atMs, spec.timeZone) },
      ownerReferences: [controllerReference(cronJob)],
    },
    spec: spec.jobTemplate.spec,
    status: {},
  };
}

/** Formats a time with its offset, such as `2026-01-01T02:00:00+01:00`. */
function formatLocalTime(atMs: number, timeZone = "UTC"): string {
  return zonedTime(atMs, timeZone).toString({ smallestUnit: "second", timeZoneName: "never" }).replace("+00:00", "Z");
}
