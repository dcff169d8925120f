/** The workloads that need their images although they have no pod: CronJobs, and those that are stopped. */
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Deployment, deploymentResource } from "#api/kinds/apps/deployment.ts";
import { type StatefulSet, statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { type CronJob, cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { Resource } from "#api/resource.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";

export type Workload = CronJob | DaemonSet | Deployment | Job | StatefulSet;

export const workloadResources: readonly Resource<Workload>[] = [
  cronJobResource,
  daemonSetResource,
  deploymentResource,
  jobResource,
  statefulSetResource,
];

/** Returns the spec of the pods that a resting workload will start; undefined for any other workload. */
export function restingSpecOf(workload: Workload): PodSpec | undefined {
  if ("jobTemplate" in workload.spec) return workload.spec.jobTemplate.spec.template.spec;
  const { spec } = workload.spec.template;
  if (workload.kind === "Job") return workload.spec.suspend === true ? spec : undefined;
  if ("replicas" in workload.spec) return workload.spec.replicas === 0 ? spec : undefined;
  const { [stoppedLabel]: stopped, ...nodeSelector } = spec.nodeSelector ?? {};
  return stopped === undefined ? undefined : { ...spec, nodeSelector };
}
