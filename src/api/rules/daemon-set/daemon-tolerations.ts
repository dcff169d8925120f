/** Tolerations added to every DaemonSet pod. */
import type { Toleration } from "../../kinds/affinity.ts";
import type { PodTemplateSpec } from "../../kinds/pod-template.ts";
import {
  diskPressureTaint,
  memoryPressureTaint,
  networkUnavailableTaint,
  notReadyTaint,
  pidPressureTaint,
  unreachableTaint,
} from "../scheduling/board-taints.ts";

/** A DaemonSet, or another kind whose pods go to every board. */
export interface WithTemplate {
  readonly spec: { readonly template: PodTemplateSpec };
}

const exists = "Exists" as const;

/** Tolerations that let DaemonSet pods start and stay on boards whose taints exclude other pods. */
const daemonTolerations: readonly Toleration[] = [
  { key: notReadyTaint, operator: exists, effect: "NoExecute" },
  { key: unreachableTaint, operator: exists, effect: "NoExecute" },
  { key: diskPressureTaint, operator: exists, effect: "NoSchedule" },
  { key: memoryPressureTaint, operator: exists, effect: "NoSchedule" },
  { key: pidPressureTaint, operator: exists, effect: "NoSchedule" },
  { key: "node.kubernetes.io/unschedulable", operator: exists, effect: "NoSchedule" },
];
const hostNetworkToleration: Toleration = {
  key: networkUnavailableTaint,
  operator: exists,
  effect: "NoSchedule",
};

/** The tolerations of a DaemonSet's pods: those of the template, and those of every DaemonSet. */
export function daemonPodTolerations(set: WithTemplate): Toleration[] {
  const { tolerations = [], hostNetwork } = set.spec.template.spec;
  const standard = hostNetwork === true ? [...daemonTolerations, hostNetworkToleration] : daemonTolerations;
  const missing = standard.filter(
    ({ key, effect }) =>
      !tolerations.some((own) => own.key === key && own.effect === effect && own.operator === exists),
  );
  return [...tolerations, ...missing];
}
