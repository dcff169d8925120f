/**
 * HorizontalPodAutoscalers of `autoscaling/v1`, which `kubectl autoscale` sends. This version has a field for CPU only;
 * everything else travels in annotations, so that a client of it loses nothing.
 */

import { z } from "zod";
import { sameJson } from "#lib/same-json.ts";
import { defineVersion } from "../../define-version.ts";
import { defineJsonAnnotation } from "../../meta/json-annotation.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { atomic, count, define, int32, int32Value, int64, requiredText, text } from "../../meta/schema.ts";
import { time } from "../../meta/time.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { autoscalerConditionsSchema } from "./autoscaler-spec.ts";
import { autoscalerResource, type HorizontalPodAutoscaler } from "./horizontal-pod-autoscaler.ts";
import { type MetricSpec, type MetricStatus, metricSpecSchema, metricStatusSchema } from "./metric.ts";
import { scalingBehaviorSchema } from "./scaling-behavior.ts";

const prefix = "io.k8s.api.autoscaling.v1";

const autoscalerV1Schema = define(
  `${prefix}.HorizontalPodAutoscaler`,
  "Gives a workload more or fewer pods, as it needs them.",
  {
    ...typeMeta("autoscaling/v1", "HorizontalPodAutoscaler"),
    metadata: objectMetaSchema,
    spec: define(
      `${prefix}.HorizontalPodAutoscalerSpec`,
      "What is scaled, and between which bounds.",
      {
        scaleTargetRef: atomic(
          define(`${prefix}.CrossVersionObjectReference`, "Points at an object in the same namespace.", {
            kind: requiredText,
            name: requiredText,
            apiVersion: text,
          }),
        ),
        minReplicas: int32Value.default(1),
        maxReplicas: int32Value,
        targetCPUUtilizationPercentage: int32,
      },
      {
        scaleTargetRef: "The workload.",
        minReplicas: "The fewest pods.",
        maxReplicas: "The most pods.",
        targetCPUUtilizationPercentage: "How much of the processor time that they request the pods should use.",
      },
    ),
    status: define(`${prefix}.HorizontalPodAutoscalerStatus`, "The current state of the autoscaler.", {
      observedGeneration: int64,
      lastScaleTime: time,
      currentReplicas: int32,
      desiredReplicas: count,
      currentCPUUtilizationPercentage: int32,
    }).prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type AutoscalerV1 = z.infer<typeof autoscalerV1Schema>;

export const autoscalerV1Resource: Resource<AutoscalerV1> = defineVersion<AutoscalerV1, HorizontalPodAutoscaler>(
  autoscalerResource,
  {
    version: "v1",
    schema: autoscalerV1Schema,
    toStored: fromV1,
    fromStored: toV1,
  },
);

const carried = {
  metrics: defineJsonAnnotation("autoscaling.alpha.kubernetes.io/metrics", z.array(metricSpecSchema)),
  behavior: defineJsonAnnotation("autoscaling.alpha.kubernetes.io/behavior", scalingBehaviorSchema),
  currentMetrics: defineJsonAnnotation("autoscaling.alpha.kubernetes.io/current-metrics", z.array(metricStatusSchema)),
  conditions: defineJsonAnnotation("autoscaling.alpha.kubernetes.io/conditions", autoscalerConditionsSchema),
};

function fromV1({ metadata, spec, status, ...same }: AutoscalerV1): HorizontalPodAutoscaler {
  const { targetCPUUtilizationPercentage: target, ...bounds } = spec;
  const { currentCPUUtilizationPercentage: current, ...figures } = status;
  const { annotations = {}, ...rest } = metadata;
  const metrics = carried.metrics.read({ metadata }).value;
  const behavior = carried.behavior.read({ metadata }).value;
  const currentMetrics = carried.currentMetrics.read({ metadata }).value;
  const conditions = carried.conditions.read({ metadata }).value;
  const found = { metrics, behavior, currentMetrics, conditions };
  const used = (Object.keys(carried) as (keyof typeof carried)[]).filter((name) => found[name] !== undefined);
  const keys = new Set(used.map((name) => carried[name].key));
  const left = Object.entries(annotations).filter(([key]) => !keys.has(key));
  return {
    ...same,
    apiVersion: "autoscaling/v2",
    metadata:
      keys.size === 0 ? metadata : { ...rest, ...(left.length === 0 ? {} : { annotations: Object.fromEntries(left) }) },
    spec: {
      ...bounds,
      metrics: [...(target === undefined ? [] : [cpuTarget(target)]), ...(metrics ?? [])],
      ...(behavior === undefined ? {} : { behavior }),
    },
    status: {
      ...figures,
      ...(currentMetrics !== undefined
        ? { currentMetrics }
        : current === undefined
          ? {}
          : { currentMetrics: [cpuMetricStatus(current)] }),
      ...(conditions === undefined ? {} : { conditions }),
    },
  };
}

function toV1({ metadata, spec, status, ...same }: HorizontalPodAutoscaler): AutoscalerV1 {
  const { metrics = [], behavior, ...bounds } = spec;
  const { currentMetrics, conditions, ...figures } = status;
  const target = targetCpuPercent(metrics[0]);
  const others = target === undefined ? metrics : metrics.slice(1);
  const current = currentCpuPercent(currentMetrics);
  const annotations = {
    ...(others.length === 0 ? {} : carried.metrics.entry(others)),
    ...(behavior === undefined ? {} : carried.behavior.entry(behavior)),
    ...(currentMetrics === undefined || current !== undefined ? {} : carried.currentMetrics.entry(currentMetrics)),
    ...(conditions === undefined ? {} : carried.conditions.entry(conditions)),
  };
  const carries = Object.keys(annotations).length > 0;
  return {
    ...same,
    apiVersion: "autoscaling/v1",
    metadata: carries ? { ...metadata, annotations: { ...metadata.annotations, ...annotations } } : metadata,
    spec: { ...bounds, ...(target === undefined ? {} : { targetCPUUtilizationPercentage: target }) },
    status: { ...figures, ...(current === undefined ? {} : { currentCPUUtilizationPercentage: current }) },
  };
}

function cpuTarget(averageUtilization: number): MetricSpec {
  return { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization } } };
}

function cpuMetricStatus(averageUtilization: number): MetricStatus {
  return { type: "Resource", resource: { name: "cpu", current: { averageUtilization } } };
}

/** Returns the CPU target in percent, if `autoscaling/v1` can express the metric without loss. */
function targetCpuPercent(metric: MetricSpec | undefined): number | undefined {
  const percent = metric?.resource?.target.averageUtilization;
  return percent !== undefined && sameJson(metric, cpuTarget(percent)) ? percent : undefined;
}

function currentCpuPercent(metrics: readonly MetricStatus[] | undefined): number | undefined {
  const percent = metrics?.[0]?.resource?.current.averageUtilization;
  return percent !== undefined && sameJson(metrics, [cpuMetricStatus(percent)]) ? percent : undefined;
}
