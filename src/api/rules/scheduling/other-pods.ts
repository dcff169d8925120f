/** Matches the pods that another pod's affinity, anti-affinity or spread constraints select. */
import { ownValue } from "#lib/own-value.ts";
import type { Affinity, PodAffinityTerm } from "../../kinds/affinity.ts";
import type { Pod } from "../../kinds/pod.ts";
import type { LabelSelector } from "../../meta/label-selector.ts";
import { type Labels, matchesLabelSelector } from "../../selectors/label-selector.ts";

/** Labels of a namespace by its name; undefined where there is none. */
export type NamespaceLabels = (namespace: string) => Labels | undefined;

/** Whether an affinity term of the pod `owner` selects the pod `other`. */
export function matchesPodTerm(term: PodAffinityTerm, owner: Pod, other: Pod, labelsOf: NamespaceLabels): boolean {
  return (
    selectsNamespace(term, owner, other.metadata.namespace ?? "", labelsOf) &&
    matchesLabelSelector(term.labelSelector, other.metadata.labels) &&
    sharesLabels(term.matchLabelKeys, owner, other) &&
    !presentLabelKeys(term.mismatchLabelKeys, owner).some((key) => hasSameLabel(key, owner, other))
  );
}

/** Whether a spread constraint of `owner` counts `other`: a matching pod in its namespace that is not terminating. */
export function countsForSpread(
  constraint: { readonly labelSelector?: LabelSelector | undefined; readonly matchLabelKeys?: string[] | undefined },
  owner: Pod,
  other: Pod,
): boolean {
  return (
    other.metadata.deletionTimestamp === undefined &&
    other.metadata.namespace === owner.metadata.namespace &&
    matchesLabelSelector(constraint.labelSelector, other.metadata.labels) &&
    sharesLabels(constraint.matchLabelKeys, owner, other)
  );
}

/** Whether required affinity or spread rules of `pod` select `other`, or `other`'s anti-affinity selects `pod`. */
export function affectsScheduling(pod: Pod, other: Pod, labelsOf: NamespaceLabels): boolean {
  const { affinity, topologySpreadConstraints = [] } = pod.spec;
  const own = [...requiredTerms(affinity?.podAffinity), ...requiredTerms(affinity?.podAntiAffinity)];
  return (
    own.some((term) => matchesPodTerm(term, pod, other, labelsOf)) ||
    requiredTerms(other.spec.affinity?.podAntiAffinity).some((term) => matchesPodTerm(term, other, pod, labelsOf)) ||
    topologySpreadConstraints.some((constraint) => countsForSpread(constraint, pod, other))
  );
}

function requiredTerms(rules: Affinity["podAffinity"]): readonly PodAffinityTerm[] {
  return rules?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

/** Whether a term selects the namespace. A term that specifies no namespaces selects the owner's namespace. */
function selectsNamespace(
  { namespaces = [], namespaceSelector }: PodAffinityTerm,
  owner: Pod,
  namespace: string,
  labelsOf: NamespaceLabels,
): boolean {
  if (namespaces.length === 0 && namespaceSelector === undefined) return namespace === owner.metadata.namespace;
  return namespaces.includes(namespace) || matchesLabelSelector(namespaceSelector, labelsOf(namespace));
}

function sharesLabels(keys: readonly string[] | undefined, owner: Pod, other: Pod): boolean {
  return presentLabelKeys(keys, owner).every((key) => hasSameLabel(key, owner, other));
}

/** Returns the keys that the owner has as labels. Other keys are ignored, as in Kubernetes. */
function presentLabelKeys(keys: readonly string[] | undefined, { metadata }: Pod): readonly string[] {
  return (keys ?? []).filter((key) => ownValue(metadata.labels, key) !== undefined);
}

function hasSameLabel(key: string, one: Pod, other: Pod): boolean {
  return ownValue(one.metadata.labels, key) === ownValue(other.metadata.labels, key);
}
