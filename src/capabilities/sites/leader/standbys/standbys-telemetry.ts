/** Reports workloads that ask for standbys and have a pod without one. */
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import type { Findings } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { offlineReason } from "./choose-standby.ts";
import { standbyReadyCondition } from "./workload-conditions.ts";
import type { Workload } from "./workloads.ts";

/** Each new pod is without a standby until that has its image and its copies. */
const graceMs = 300_000;

export const standbysTelemetry: TelemetryExtension = ({ follow }) => {
  const deployments = follow(deploymentResource);
  const statefulSets = follow(statefulSetResource);
  return {
    findInFleet(found) {
      for (const workload of deployments.values()) findMissingStandby(workload, found);
      for (const workload of statefulSets.values()) findMissingStandby(workload, found);
    },
  };
};

function findMissingStandby({ kind, metadata: { name, namespace = "" }, status }: Workload, found: Findings): void {
  const condition = findCondition(status.conditions, standbyReadyCondition);
  if (condition?.status !== "False" || condition.reason === offlineReason) return;
  const since = condition.lastTransitionTime;
  const command = `bramble get standbys -n ${namespace}`;
  const trouble = {
    severity: "warning",
    title: `${name} has no standby`,
    advice: `If its board dies, no other board of the site takes over. The cause, for ${condition.message}. See all pods: ${command}`,
    command,
    kind,
    namespace,
    name,
    since,
  } as const;
  found.addFrom(`standby.${kind.toLowerCase()}.${namespace}.${name}`, trouble, (parseTime(since ?? "") ?? 0) + graceMs);
}
