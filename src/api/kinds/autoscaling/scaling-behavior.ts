/** How fast a HorizontalPodAutoscaler may add and remove pods. */
import { z } from "zod";
import { quantitySchema } from "../../meta/quantity.ts";
import { define, definitionPrefix, int32, int32Value } from "../../meta/schema.ts";
import { type Cause, invalid, required } from "../../validation/cause.ts";

const prefix = definitionPrefix.autoscaling;

const policySchema = define(`${prefix}.HPAScalingPolicy`, "How many pods, or how many percent of them, in how long.", {
  type: z.enum(["Pods", "Percent"]),
  value: int32Value,
  periodSeconds: int32Value,
});

const rulesSchema = define(
  `${prefix}.HPAScalingRules`,
  "How fast the workload may scale in one direction.",
  {
    stabilizationWindowSeconds: int32,
    selectPolicy: z.enum(["Max", "Min", "Disabled"]).optional(),
    policies: z.array(policySchema).optional(),
    tolerance: quantitySchema.optional(),
  },
  {
    stabilizationWindowSeconds: "The time window of past recommendations, of which the most cautious one applies.",
    selectPolicy: "Max uses the policy that allows the largest change, Min the smallest.",
    tolerance: "How far a metric may differ from its target before scaling begins.",
  },
);
export type ScalingRules = z.infer<typeof rulesSchema>;

const upDefaults = {
  stabilizationWindowSeconds: 0,
  selectPolicy: "Max",
  policies: [
    { type: "Pods", value: 4, periodSeconds: 15 },
    { type: "Percent", value: 100, periodSeconds: 15 },
  ],
} satisfies ScalingRules;
const downDefaults = {
  selectPolicy: "Max",
  policies: [{ type: "Percent", value: 100, periodSeconds: 15 }],
} satisfies ScalingRules;

/** If any part of the behavior is set, all of it gets defaults. */
function withDefaultRules<B extends { scaleUp?: ScalingRules | undefined; scaleDown?: ScalingRules | undefined }>(
  behavior: B,
): B {
  const { scaleUp, scaleDown } = behavior;
  return { ...behavior, scaleUp: { ...upDefaults, ...scaleUp }, scaleDown: { ...downDefaults, ...scaleDown } };
}

export const scalingBehaviorSchema = define(
  `${prefix}.HorizontalPodAutoscalerBehavior`,
  "How fast pods may be added and removed.",
  { scaleUp: rulesSchema.optional(), scaleDown: rulesSchema.optional() },
  { scaleUp: "How fast pods may be added.", scaleDown: "How fast pods may be removed." },
).overwrite(withDefaultRules);
export type ScalingBehavior = z.infer<typeof scalingBehaviorSchema>;

const windowSecondsMax = 3600;
const periodSecondsMax = 1800;

export function validateScalingBehavior(behavior: ScalingBehavior | undefined, path: string): Cause[] {
  return (["scaleUp", "scaleDown"] as const).flatMap((way) => validateRules(behavior?.[way], `${path}.${way}`));
}

function validateRules(rules: ScalingRules | undefined, path: string): Cause[] {
  if (rules === undefined) return [];
  const { stabilizationWindowSeconds: window = 0, policies = [] } = rules;
  const causes: Cause[] = [];
  if (window < 0)
    causes.push(invalid(`${path}.stabilizationWindowSeconds`, window, "must be greater than or equal to zero"));
  if (window > windowSecondsMax)
    causes.push(
      invalid(`${path}.stabilizationWindowSeconds`, window, `must be less than or equal to ${windowSecondsMax}`),
    );
  if (policies.length === 0) causes.push(required(`${path}.policies`, "must specify at least one Policy"));
  for (const [index, { value, periodSeconds }] of policies.entries()) {
    const at = `${path}.policies[${index}]`;
    if (value <= 0) causes.push(invalid(`${at}.value`, value, "must be greater than zero"));
    if (periodSeconds <= 0) causes.push(invalid(`${at}.periodSeconds`, periodSeconds, "must be greater than zero"));
    if (periodSeconds > periodSecondsMax)
      causes.push(invalid(`${at}.periodSeconds`, periodSeconds, `must be less than or equal to ${periodSecondsMax}`));
  }
  return causes;
}
