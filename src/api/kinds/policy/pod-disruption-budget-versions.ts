/**
 * PodDisruptionBudgets of `policy/v1beta1`, for clients before 1.21. An empty selector selects no pods in that version,
 * but all pods in `v1`, so the conversion replaces it by a selector with the same meaning.
 */
import type { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { defineVersion } from "../../define-version.ts";
import type { LabelSelector } from "../../meta/label-selector.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import {
  disruptionBudgetSpecSchema,
  disruptionBudgetStatusSchema,
  type PodDisruptionBudget,
  podDisruptionBudgetResource,
} from "./pod-disruption-budget.ts";

const key = "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";
const noPods: LabelSelector = { matchExpressions: [{ key, operator: "Exists" }] };
const allPods: LabelSelector = { matchExpressions: [{ key, operator: "DoesNotExist" }] };

const olderBudgetSchema = define(
  "io.k8s.api.policy.v1beta1.PodDisruptionBudget",
  "Limits how many pods may be unavailable at once through voluntary disruptions, such as `kubectl drain`.",
  {
    ...typeMeta("policy/v1beta1", "PodDisruptionBudget"),
    metadata: objectMetaSchema,
    spec: disruptionBudgetSpecSchema.default({}),
    status: disruptionBudgetStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
type OlderBudget = z.infer<typeof olderBudgetSchema>;

export const olderPodDisruptionBudgetResource: Resource<OlderBudget> = defineVersion<OlderBudget, PodDisruptionBudget>(
  podDisruptionBudgetResource,
  {
    version: "v1beta1",
    schema: olderBudgetSchema,
    deprecated: { since: 21, removed: 25 },
    toStored: (budget) => ({
      ...budget,
      apiVersion: "policy/v1",
      spec: convertEmptySelector(budget.spec, noPods, allPods),
    }),
    fromStored: (budget) => ({
      ...budget,
      apiVersion: "policy/v1beta1",
      spec: convertEmptySelector(budget.spec, allPods, noPods),
    }),
  },
);

/** Replaces an empty selector by `forEmpty`, and a selector equal to `asEmpty` by an empty one. */
function convertEmptySelector<S extends { selector?: LabelSelector | undefined }>(
  spec: S,
  forEmpty: LabelSelector,
  asEmpty: LabelSelector,
): S {
  const { selector } = spec;
  if (selector === undefined) return spec;
  if (sameJson(selector, {})) return { ...spec, selector: forEmpty };
  return sameJson(selector, asEmpty) ? { ...spec, selector: {} } : spec;
}
