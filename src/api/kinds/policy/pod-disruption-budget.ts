import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { conditionSchema } from "../../meta/condition.ts";
import { type IntOrString, intOrStringSchema } from "../../meta/int-or-string.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { count, define, definitionPrefix, int64, mapOf, mergeList, withPatchStrategy } from "../../meta/schema.ts";
import { timeValue } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, invalid } from "../../validation/cause.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { pathSegment } from "../../validation/names.ts";
import { validateCountOrPercent } from "../../validation/share.ts";

const prefix = definitionPrefix.policy;

const disruptionBudgetSpecSchema = define(
  `${prefix}.PodDisruptionBudgetSpec`,
  "How many pods may be unavailable through voluntary disruptions.",
  {
    minAvailable: intOrStringSchema.optional(),
    selector: withPatchStrategy(labelSelectorSchema, "replace").optional(),
    maxUnavailable: intOrStringSchema.optional(),
    unhealthyPodEvictionPolicy: z.enum(["IfHealthyBudget", "AlwaysAllow"]).optional(),
  },
  {
    minAvailable: "How many pods, or how many percent of them, must stay.",
    maxUnavailable: "How many pods, or how many percent of them, may be missing.",
    selector: "The pods that the budget covers; if empty, all pods of the namespace.",
    unhealthyPodEvictionPolicy: "AlwaysAllow lets pods that are not ready be evicted at any time.",
  },
);

const disruptionBudgetStatusSchema = define(
  `${prefix}.PodDisruptionBudgetStatus`,
  "How many pods may be evicted at the moment.",
  {
    observedGeneration: int64,
    disruptedPods: mapOf(timeValue).optional(),
    disruptionsAllowed: count,
    currentHealthy: count,
    desiredHealthy: count,
    expectedPods: count,
    conditions: mergeList(conditionSchema, "type").optional(),
  },
  {
    disruptionsAllowed: "How many pods may be evicted at the moment.",
    disruptedPods: "Pods that are about to be evicted.",
  },
);

const podDisruptionBudgetSchema = define(
  `${prefix}.PodDisruptionBudget`,
  "Limits how many pods may be unavailable at once through voluntary disruptions, such as `kubectl drain`.",
  {
    ...typeMeta("policy/v1", "PodDisruptionBudget"),
    metadata: objectMetaSchema,
    spec: disruptionBudgetSpecSchema.default({}),
    status: disruptionBudgetStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type PodDisruptionBudget = z.infer<typeof podDisruptionBudgetSchema>;

export const podDisruptionBudgetResource: Resource<PodDisruptionBudget> = defineResource<PodDisruptionBudget>({
  group: "policy",
  version: "v1",
  kind: "PodDisruptionBudget",
  plural: "poddisruptionbudgets",
  shortNames: ["pdb"],
  namespaced: true,
  schema: podDisruptionBudgetSchema,
  nameRule: pathSegment,
  columns: [
    nameColumn,
    {
      name: "Min Available",
      description: "How many pods must stay.",
      cell: ({ spec }) => formatCountOrPercent(spec.minAvailable),
    },
    {
      name: "Max Unavailable",
      description: "How many pods may be missing.",
      cell: ({ spec }) => formatCountOrPercent(spec.maxUnavailable),
    },
    {
      name: "Allowed Disruptions",
      type: "integer",
      description: "How many pods may be evicted at the moment.",
      cell: ({ status }) => status.disruptionsAllowed,
    },
    ageColumn,
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({ disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 }),
  validate: validateDisruptionBudget,
});

function formatCountOrPercent(share: IntOrString | undefined): string {
  return share === undefined ? "N/A" : `${share}`;
}

function validateDisruptionBudget({ spec }: PodDisruptionBudget): Cause[] {
  const { minAvailable, maxUnavailable } = spec;
  const causes = validateLabelSelector(spec.selector, "spec.selector");
  if (minAvailable !== undefined && maxUnavailable !== undefined)
    causes.push(invalid("spec", spec, "minAvailable and maxUnavailable cannot be both set"));
  if (minAvailable !== undefined) causes.push(...validateCountOrPercent(minAvailable, "spec.minAvailable"));
  if (maxUnavailable !== undefined) causes.push(...validateCountOrPercent(maxUnavailable, "spec.maxUnavailable"));
  return causes;
}
