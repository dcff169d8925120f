/** Scheduling gates, which are set when a pod is created. The pod is not scheduled until all are removed. */
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { type Cause, duplicate, forbidden, invalid } from "../validation/cause.ts";
import { labelKey } from "../validation/names.ts";
import type { NodeSelectorTerm } from "./node-selector.ts";
import type { PodSpec } from "./pod-spec.ts";

export function isGated({ spec }: { readonly spec: Pick<PodSpec, "schedulingGates"> }): boolean {
  return (spec.schedulingGates ?? []).length > 0;
}

/** The condition from which `kubectl get pods` shows the status of a gated pod. */
export const gatedCondition = {
  type: "PodScheduled",
  status: "False",
  reason: "SchedulingGated",
  message: "Scheduling is blocked due to non-empty scheduling gates",
} as const;

/** Validates the gates of a new pod. */
export function validateNewGates({ spec }: { readonly spec: PodSpec }): Cause[] {
  const names = (spec.schedulingGates ?? []).map(({ name }) => name);
  const causes = names.flatMap((name, index) => {
    const path = `spec.schedulingGates[${index}]`;
    const wrong = labelKey(name);
    if (wrong !== undefined) return [invalid(`${path}.name`, name, wrong)];
    return names.indexOf(name) < index ? [duplicate(path, name)] : [];
  });
  if (spec.nodeName !== undefined && names.length > 0)
    causes.push(forbidden("spec.nodeName", "cannot be set until all schedulingGates have been cleared"));
  return causes;
}

export function validateGatesUpdate(next: PodSpec, current: PodSpec): Cause[] {
  const kept = new Set((current.schedulingGates ?? []).map(({ name }) => name));
  return (next.schedulingGates ?? []).flatMap(({ name }, index) => {
    const message = `only deletion is allowed, but found new scheduling gate '${name}'`;
    return kept.has(name) ? [] : [forbidden(`spec.schedulingGates[${index}].name`, message)];
  });
}

/** Whether the pod has scheduling gates and the update only narrows the set of nodes that it may run on. */
export function narrowsGatedPlacement(next: PodSpec, current: PodSpec): boolean {
  if (!isGated({ spec: current })) return false;
  const labels = Object.entries(current.nodeSelector ?? {});
  const terms = requiredTerms(current);
  const nextTerms = requiredTerms(next) ?? [];
  return (
    labels.every(([key, value]) => ownValue(next.nodeSelector, key) === value) &&
    (terms === undefined ||
      (terms.length === nextTerms.length && terms.every((term, index) => keepsAllRequirements(term, nextTerms[index]))))
  );
}

function requiredTerms({ affinity }: PodSpec): readonly NodeSelectorTerm[] | undefined {
  return affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
}

/** Whether `next` contains all requirements of `term`. */
function keepsAllRequirements(term: NodeSelectorTerm, next: NodeSelectorTerm | undefined): boolean {
  const hasAll = (all: readonly object[] = [], some: readonly object[] = []) =>
    some.every((one) => all.some((other) => sameJson(one, other)));
  return hasAll(next?.matchExpressions, term.matchExpressions) && hasAll(next?.matchFields, term.matchFields);
}

/** The spec without the fields that select nodes. */
export function withoutNodeSelection({ nodeSelector: _, affinity, ...spec }: PodSpec): object {
  const { requiredDuringSchedulingIgnoredDuringExecution: __, ...node } = affinity?.nodeAffinity ?? {};
  const { podAffinity, podAntiAffinity } = affinity ?? {};
  return { ...spec, placeless: [node, podAffinity ?? {}, podAntiAffinity ?? {}] };
}
