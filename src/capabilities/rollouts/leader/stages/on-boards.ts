/** Restricts a pod to the boards of a rollout's stage. */
import type { PodTemplateSpec } from "../../../../api/kinds/pod-template.ts";
import type { LabelSelector } from "../../../../api/meta/label-selector.ts";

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
