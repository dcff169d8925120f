/** The boards on which a pod can run, and its restriction to those of a rollout's stage. */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { LabelSelector } from "#api/meta/label-selector.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { isCordonedFor, toleratesTaints } from "#api/rules/scheduling/taints.ts";

/** Adds the selector to every term of the node affinity, because a node needs to match only one term. */
export function restrictToBoards(
  template: PodTemplateSpec,
  { matchLabels = {}, matchExpressions = [] }: LabelSelector,
): PodTemplateSpec {
  const labelled = Object.entries(matchLabels).map(([key, value]) => ({
    key,
    operator: "In" as const,
    values: [value],
  }));
  const required = [...labelled, ...matchExpressions];
  if (required.length === 0) return template;
  const { affinity } = template.spec;
  const own = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const nodeSelectorTerms = (own.length === 0 ? [{ matchExpressions: [] }] : own).map((term) => ({
    ...term,
    matchExpressions: [...(term.matchExpressions ?? []), ...required],
  }));
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  };
  return { ...template, spec: { ...template.spec, affinity: { ...affinity, nodeAffinity } } };
}

/** Whether a `nodeName` or a claim may keep the pod from moving to another board. */
export function isTiedToBoard({ nodeName, volumes = [] }: PodSpec): boolean {
  return nodeName !== undefined || volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim);
}

/** Whether the board could get such a pod, now or when it is online again. */
export function boardAcceptsPod(node: Node, spec: PodSpec): boolean {
  if (spec.nodeName !== undefined) return spec.nodeName === node.metadata.name;
  const isTolerated =
    !isNodeReady(node) || toleratesTaints(spec.tolerations, node.spec.taints, ["NoSchedule", "NoExecute"]);
  return !isCordonedFor(spec.tolerations, node) && matchesNodeSelectorAndAffinity(spec, node) && isTolerated;
}
