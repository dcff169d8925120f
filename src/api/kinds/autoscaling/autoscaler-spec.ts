/** A HorizontalPodAutoscaler's bounds and metrics, and its status. */
import { z } from "zod";
import { conditionStatusSchema } from "../../meta/condition.ts";
import {
  count,
  define,
  definitionPrefix,
  int32,
  int32Value,
  int64,
  mergeList,
  requiredText,
  text,
} from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { type MetricSpec, metricSpecSchema, metricStatusSchema, scaleTargetSchema } from "./metric.ts";
import { scalingBehaviorSchema } from "./scaling-behavior.ts";

const prefix = definitionPrefix.autoscaling;

/** The default CPU utilization target, in percent. */
const utilizationDefault = 80;

function withDefaultMetric<S extends { metrics?: MetricSpec[] | undefined }>(spec: S): S {
  if (spec.metrics !== undefined && spec.metrics.length > 0) return spec;
  const target = { type: "Utilization", averageUtilization: utilizationDefault } as const;
  return { ...spec, metrics: [{ type: "Resource", resource: { name: "cpu", target } }] };
}

export const autoscalerSpecSchema = define(
  `${prefix}.HorizontalPodAutoscalerSpec`,
  "What is scaled, between which bounds, and by what.",
  {
    scaleTargetRef: scaleTargetSchema,
    minReplicas: int32Value.default(1),
    maxReplicas: int32Value,
    metrics: z.array(metricSpecSchema).optional(),
    behavior: scalingBehaviorSchema.optional(),
  },
  {
    scaleTargetRef: "The workload.",
    minReplicas: "The fewest pods.",
    maxReplicas: "The most pods.",
    metrics: "The metrics to scale by; by default 80% of the requested CPU.",
    behavior: "How fast pods may be added and removed.",
  },
).overwrite(withDefaultMetric);
export type AutoscalerSpec = z.infer<typeof autoscalerSpecSchema>;

export const autoscalerConditionsSchema = mergeList(
  define(`${prefix}.HorizontalPodAutoscalerCondition`, "A condition of the autoscaler.", {
    type: requiredText,
    status: conditionStatusSchema,
    lastTransitionTime: time,
    reason: text,
    message: text,
    observedGeneration: int64,
  }),
  "type",
);

export const autoscalerStatusSchema = define(
  `${prefix}.HorizontalPodAutoscalerStatus`,
  "The current state of the autoscaler.",
  {
    observedGeneration: int64,
    lastScaleTime: time,
    currentReplicas: int32,
    desiredReplicas: count,
    currentMetrics: z.array(metricStatusSchema).optional(),
    conditions: autoscalerConditionsSchema.optional(),
  },
  { currentReplicas: "How many pods there are.", desiredReplicas: "How many there should be." },
);
