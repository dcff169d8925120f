/** Validates the labels and namespaces by which a pod is placed. */

import type { Cause } from "../../validation/cause.ts";
import { forbidden } from "../../validation/cause.ts";
import { validateEach, validateText } from "../../validation/checks.ts";
import { dnsLabel, labelKey, labelValue } from "../../validation/names.ts";
import type { PodAffinityTerm } from "../affinity.ts";
import type { NodeSelectorTerm } from "../node-selector.ts";
import type { PodSpec } from "../pod-spec.ts";

const [requiredTerms, preferredTerms] = [
  "requiredDuringSchedulingIgnoredDuringExecution",
  "preferredDuringSchedulingIgnoredDuringExecution",
] as const;

export function validatePlacement(
  { affinity, tolerations, topologySpreadConstraints }: PodSpec,
  path: string,
): Cause[] {
  const nodeTerms = affinity?.nodeAffinity?.[requiredTerms]?.nodeSelectorTerms;
  return [
    ...validateEach(nodeTerms, `${path}.affinity.nodeAffinity.${requiredTerms}.nodeSelectorTerms`, validateNodeTerm),
    ...(["podAffinity", "podAntiAffinity"] as const).flatMap((name) => [
      ...validateEach(affinity?.[name]?.[requiredTerms], `${path}.affinity.${name}.${requiredTerms}`, validatePodTerm),
      ...validateEach(affinity?.[name]?.[preferredTerms], `${path}.affinity.${name}.${preferredTerms}`, (term, at) =>
        validatePodTerm(term.podAffinityTerm, `${at}.podAffinityTerm`),
      ),
    ]),
    ...validateEach(tolerations, `${path}.tolerations`, ({ value }, at) =>
      validateText(value, labelValue, `${at}.value`),
    ),
    ...validateEach(topologySpreadConstraints, `${path}.topologySpreadConstraints`, ({ matchLabelKeys }, at) =>
      validateKeys(matchLabelKeys, `${at}.matchLabelKeys`),
    ),
  ];
}

function validateNodeTerm({ matchExpressions }: NodeSelectorTerm, path: string): Cause[] {
  return validateEach(matchExpressions, `${path}.matchExpressions`, ({ operator, values }, at) =>
    operator === "Gt" || operator === "Lt"
      ? []
      : validateEach(values, `${at}.values`, (value, place) => validateText(value, labelValue, place)),
  );
}

function validatePodTerm(term: PodAffinityTerm, path: string): Cause[] {
  return [
    ...validateEach(term.namespaces, `${path}.namespaces`, (name, at) => validateText(name, dnsLabel, at)),
    ...(["matchLabelKeys", "mismatchLabelKeys"] as const).flatMap((field) =>
      term[field] !== undefined && term.labelSelector === undefined
        ? [forbidden(`${path}.${field}`, "must not be specified when labelSelector is not set")]
        : validateKeys(term[field], `${path}.${field}`),
    ),
  ];
}

function validateKeys(keys: readonly string[] | undefined, path: string): Cause[] {
  return validateEach(keys, path, (key, at) => validateText(key, labelKey, at));
}
