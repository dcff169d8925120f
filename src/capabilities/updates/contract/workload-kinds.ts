/** The workloads that can get updates. The dashboard must not import this file, because the kinds' schemas are large. */
import { daemonSetResource } from "../../../api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "../../../api/kinds/apps/deployment.ts";
import { statefulSetResource } from "../../../api/kinds/apps/stateful-set.ts";
import { cronJobResource } from "../../../api/kinds/batch/cron-job.ts";
import type { Resource } from "../../../api/resource.ts";
import { sourceAnnotation } from "../../../api/rules/manifests/plan-prune.ts";
import type { Workload } from "./workload-images.ts";

export const workloadResources = [
  daemonSetResource,
  deploymentResource,
  statefulSetResource,
  cronJobResource,
] as readonly Resource<Workload>[];

/** Whether a ManifestSource applies the workload. It would put its own image back within a minute. */
export function isFromSource({ metadata }: Workload): boolean {
  return metadata.annotations?.[sourceAnnotation] !== undefined;
}
