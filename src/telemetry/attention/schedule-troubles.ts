/** CronJobs whose last run failed. Pure. */
import type { CronJob } from "../../api/kinds/batch/cron-job.ts";
import type { Job } from "../../api/kinds/batch/job.ts";
import { findCondition, isConditionTrue } from "../../api/meta/condition.ts";
import { parseTime } from "../../api/meta/time.ts";
import type { Trouble } from "./trouble.ts";

/**
 * `jobs` are those of the CronJob. Only few failed ones are kept, so the CronJob's status says whether a later run has
 * succeeded.
 */
export function scheduleTrouble({ metadata, spec, status }: CronJob, jobs: readonly Job[]): Trouble | undefined {
  const createdMs = (job: Job) => parseTime(job.metadata.creationTimestamp ?? "") ?? 0;
  const [failed] = jobs
    .filter((job) => isConditionTrue(job.status.conditions, "Failed"))
    .sort((one, other) => createdMs(other) - createdMs(one));
  const succeededMs = parseTime(status.lastSuccessfulTime ?? "") ?? 0;
  if (spec.suspend || failed === undefined || createdMs(failed) <= succeededMs) return undefined;
  const { name, namespace = "" } = metadata;
  const command = `bramble describe -n ${namespace} job ${failed.metadata.name}`;
  const since = findCondition(failed.status.conditions, "Failed")?.lastTransitionTime;
  return {
    severity: "warning",
    title: `The last run of ${namespace}/${name} failed`,
    advice: `See why: ${command}`,
    command,
    namespace,
    kind: "CronJob",
    name,
    ...(since !== undefined && { since }),
  };
}
