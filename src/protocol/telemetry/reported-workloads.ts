/** The workload kinds that are published as telemetry topics. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { jobResource } from "#api/kinds/batch/job.ts";

/**
 * The published workload kinds, each with the resource that readers must be allowed to list. CronJobs were added later
 * and use the right for Jobs, and Projects that for DaemonSets, so that older roles can still subscribe to `workloads/+/+`.
 */
export const reportedWorkloads = [
  { workload: daemonSetResource, right: daemonSetResource },
  { workload: deploymentResource, right: deploymentResource },
  { workload: statefulSetResource, right: statefulSetResource },
  { workload: jobResource, right: jobResource },
  { workload: cronJobResource, right: jobResource },
  { workload: { plural: "projects" }, right: daemonSetResource },
] as const;
