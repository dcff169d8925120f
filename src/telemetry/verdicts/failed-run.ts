/** The run of a CronJob that has failed since its last success. Pure. */
import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";

export interface FailedRun {
  readonly job: Job;
  /** `failing`: some of the Job's pods have failed, and the Job is still retrying. */
  readonly state: "failed" | "failing";
}

/** Finds a failed or failing Job that was created after the CronJob's last success, and not by a clock that was ahead. */
export function findFailedRun({ spec, status }: CronJob, jobs: readonly Job[], nowMs: number): FailedRun | undefined {
  if (spec.suspend) return undefined;
  const createdMs = (job: Job) => parseTime(job.metadata.creationTimestamp ?? "") ?? 0;
  const succeededMs = parseTime(status.lastSuccessfulTime ?? "") ?? 0;
  const later = jobs
    .filter((job) => createdMs(job) > succeededMs && !isConditionTrue(job.status.conditions, "Complete"))
    .filter((job) => !isFromFuture(createdMs(job), nowMs))
    .sort((one, other) => createdMs(other) - createdMs(one));
  const failed = later.find((job) => isConditionTrue(job.status.conditions, "Failed"));
  if (failed !== undefined) return { job: failed, state: "failed" };
  const failing = later.find((job) => (job.status.failed ?? 0) > 0);
  return failing && { job: failing, state: "failing" };
}
