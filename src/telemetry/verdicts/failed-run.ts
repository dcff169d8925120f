/** The run of a CronJob that has failed since its last success. Pure. */
import type { CronJob } from "../../api/kinds/batch/cron-job.ts";
import type { Job } from "../../api/kinds/batch/job.ts";
import { isConditionTrue } from "../../api/meta/condition.ts";
import { parseTime } from "../../api/meta/time.ts";

export interface FailedRun {
  readonly job: Job;
  /** `failing`: some of the Job's pods have failed, and the Job is still retrying. */
  readonly state: "failed" | "failing";
}

/** `jobs` are the CronJob's Jobs. Only a few failed ones are kept, so the CronJob's status shows a later success. */
export function failedRun({ spec, status }: CronJob, jobs: readonly Job[]): FailedRun | undefined {
  if (spec.suspend) return undefined;
  const createdMs = (job: Job) => parseTime(job.metadata.creationTimestamp ?? "") ?? 0;
  const succeededMs = parseTime(status.lastSuccessfulTime ?? "") ?? 0;
  const later = jobs
    .filter((job) => createdMs(job) > succeededMs && !isConditionTrue(job.status.conditions, "Complete"))
    .sort((one, other) => createdMs(other) - createdMs(one));
  const failed = later.find((job) => isConditionTrue(job.status.conditions, "Failed"));
  if (failed !== undefined) return { job: failed, state: "failed" };
  const failing = later.find((job) => (job.status.failed ?? 0) > 0);
  return failing && { job: failing, state: "failing" };
}
