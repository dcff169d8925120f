/** Tells which pods succeed each other, and whether a workload still wants the successor of a pod. Pure. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";

export type Workload = DaemonSet | Deployment | StatefulSet;

/**
 * Returns a key that a pod shares with its successors: a DaemonSet's pods on one board, a StatefulSet's pods of one name,
 * and all pods of a Deployment. Undefined for other pods.
 */
export function successionOf(pod: Pod): string | undefined {
  const owner = podOwner(pod);
  const { namespace, name } = pod.metadata;
  switch (owner?.resource) {
    case "daemonsets":
      return `daemonsets/${namespace}/${owner.name}/${pod.spec.nodeName ?? pinnedBoard(pod)}`;
    case "statefulsets":
      return `statefulsets/${namespace}/${name}`;
    case "deployments":
      return `deployments/${namespace}/${owner.name}`;
    default:
      return undefined;
  }
}

/** The number of pods that the workload wants in the succession of `pod`; 0 if none of them may run on `node`. */
export function countWantedPods(workload: Workload, pod: Pod, node: Node): number {
  if (workload.metadata.deletionTimestamp !== undefined) return 0;
  if (workload.kind !== "Deployment" && controllerOf(pod)?.uid !== workload.metadata.uid) return 0;
  if (workload.kind === "DaemonSet") return decidePlacement(workload, node) === "run" ? 1 : 0;
  if (!matchesNodeSelectorAndAffinity(workload.spec.template.spec, node)) return 0;
  if (workload.kind === "Deployment") return workload.spec.replicas;
  const index = Number(pod.metadata.name.split("-").at(-1)) - (workload.spec.ordinals?.start ?? 0);
  return index >= 0 && index < workload.spec.replicas ? 1 : 0;
}

/** The board that every term of the pod's node affinity names. */
export function pinnedBoard(pod: Pod): string | undefined {
  const terms = pod.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const names = (terms ?? []).map(({ matchFields = [] }) => {
    const field = matchFields.find(({ key, operator }) => key === "metadata.name" && operator === "In");
    return field?.values?.length === 1 ? field.values[0] : undefined;
  });
  return names.length > 0 && names.every((name) => name === names[0]) ? names[0] : undefined;
}
