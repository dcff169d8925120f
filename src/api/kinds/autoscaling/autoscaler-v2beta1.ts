/**
 * HorizontalPodAutoscalers of `autoscaling/v2beta1`, whose metrics have one field for each form of target. Metrics
 * without such a field travel in the annotation of `autoscaling/v1`.
 */

import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { defineVersion } from "../../define-version.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { quantitySchema } from "../../meta/quantity.ts";
import { define, int32, int32Value, requiredText } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { autoscalerSpecSchema, autoscalerStatusSchema } from "./autoscaler-spec.ts";
import { autoscalerResource, type HorizontalPodAutoscaler } from "./horizontal-pod-autoscaler.ts";
import { type MetricSpec, type MetricTarget, metricSpecSchema, scaleTargetSchema } from "./metric.ts";

const prefix = "io.k8s.api.autoscaling.v2beta1";
const annotation = "autoscaling.alpha.kubernetes.io/metrics";
const quantity = quantitySchema.optional();
const selector = labelSelectorSchema.optional();

const olderMetricSchema = define(`${prefix}.MetricSpec`, "One metric and its target value.", {
  type: metricSpecSchema.shape.type,
  resource: define(`${prefix}.ResourceMetricSource`, "What the pods use.", {
    name: requiredText,
    targetAverageUtilization: int32,
    targetAverageValue: quantity,
  }).optional(),
  containerResource: define(`${prefix}.ContainerResourceMetricSource`, "What one container of each pod uses.", {
    name: requiredText,
    container: requiredText,
    targetAverageUtilization: int32,
    targetAverageValue: quantity,
  }).optional(),
  pods: define(`${prefix}.PodsMetricSource`, "A metric of each pod.", {
    metricName: requiredText,
    selector,
    targetAverageValue: quantitySchema,
  }).optional(),
  object: define(`${prefix}.ObjectMetricSource`, "A metric of one object.", {
    target: scaleTargetSchema,
    metricName: requiredText,
    selector,
    targetValue: quantity,
    averageValue: quantity,
  }).optional(),
  external: define(`${prefix}.ExternalMetricSource`, "A metric from elsewhere.", {
    metricName: requiredText,
    metricSelector: selector,
    targetValue: quantity,
    targetAverageValue: quantity,
  }).optional(),
});
type OlderMetric = z.infer<typeof olderMetricSchema>;

const defaultMetric: OlderMetric = { type: "Resource", resource: { name: "cpu", targetAverageUtilization: 80 } };

const olderAutoscalerSchema = define(
  `${prefix}.HorizontalPodAutoscaler`,
  "Gives a workload more or fewer pods, as it needs them.",
  {
    ...typeMeta("autoscaling/v2beta1", "HorizontalPodAutoscaler"),
    metadata: objectMetaSchema,
    spec: define(`${prefix}.HorizontalPodAutoscalerSpec`, "What is scaled, between which bounds, and by what.", {
      scaleTargetRef: scaleTargetSchema,
      minReplicas: int32Value.default(1),
      maxReplicas: int32Value,
      metrics: z.array(olderMetricSchema).default([]),
      behavior: autoscalerSpecSchema.shape.behavior,
    }).overwrite((spec) => (spec.metrics.length > 0 ? spec : { ...spec, metrics: [defaultMetric] })),
    status: autoscalerStatusSchema.prefault({}),
  },
);
type OlderAutoscaler = z.infer<typeof olderAutoscalerSchema>;

/** Builds a metric target, and infers its type from the fields that are set. */
function buildMetricTarget({ value, averageValue, averageUtilization }: Omit<MetricTarget, "type">): MetricTarget {
  const type = averageUtilization !== undefined ? "Utilization" : averageValue !== undefined ? "AverageValue" : "Value";
  return { type, value, averageValue, averageUtilization };
}

function toV2Metric({ type, resource, containerResource, pods, object, external }: OlderMetric): MetricSpec {
  return {
    type,
    ...(resource && { resource: withTarget(resource) }),
    ...(containerResource && { containerResource: withTarget(containerResource) }),
    ...(pods && {
      pods: {
        metric: { name: pods.metricName, selector: pods.selector },
        target: buildMetricTarget({ averageValue: pods.targetAverageValue }),
      },
    }),
    ...(object && {
      object: {
        describedObject: object.target,
        metric: { name: object.metricName, selector: object.selector },
        target: buildMetricTarget({ value: object.targetValue, averageValue: object.averageValue }),
      },
    }),
    ...(external && {
      external: {
        metric: { name: external.metricName, selector: external.metricSelector },
        target: buildMetricTarget({ value: external.targetValue, averageValue: external.targetAverageValue }),
      },
    }),
  };
}

interface ShareOrValue {
  targetAverageUtilization?: number | undefined;
  targetAverageValue?: string | undefined;
}

function withTarget<S extends ShareOrValue>({ targetAverageUtilization, targetAverageValue, ...source }: S) {
  return {
    ...source,
    target: buildMetricTarget({ averageUtilization: targetAverageUtilization, averageValue: targetAverageValue }),
  };
}

function withoutTarget<S extends { target: MetricTarget }>({ target, ...source }: S) {
  return {
    ...source,
    targetAverageUtilization: target.averageUtilization,
    targetAverageValue: target.averageValue,
  };
}

/** Converts a metric to `v2beta1`. Values without a field in that version are lost. */
function toV2beta1Metric({ type, resource, containerResource, pods, object, external }: MetricSpec): OlderMetric {
  return {
    type,
    ...(resource && { resource: withoutTarget(resource) }),
    ...(containerResource && { containerResource: withoutTarget(containerResource) }),
    ...(pods && {
      pods: {
        metricName: pods.metric.name,
        selector: pods.metric.selector,
        targetAverageValue: pods.target.averageValue ?? "0",
      },
    }),
    ...(object && {
      object: {
        target: object.describedObject,
        metricName: object.metric.name,
        selector: object.metric.selector,
        targetValue: object.target.value,
        averageValue: object.target.averageValue,
      },
    }),
    ...(external && {
      external: {
        metricName: external.metric.name,
        metricSelector: external.metric.selector,
        targetValue: external.target.value,
        targetAverageValue: external.target.averageValue,
      },
    }),
  };
}

function toStored({ metadata, spec, ...same }: OlderAutoscaler): HorizontalPodAutoscaler {
  const { [annotation]: text, ...annotations } = metadata.annotations ?? {};
  const carried = text === undefined ? undefined : jsonAs(z.array(metricSpecSchema), text);
  return {
    ...same,
    apiVersion: "autoscaling/v2",
    metadata:
      carried === undefined
        ? metadata
        : { ...metadata, annotations: Object.keys(annotations).length > 0 ? annotations : undefined },
    spec: { ...spec, metrics: carried ?? spec.metrics.map(toV2Metric) },
  };
}

function fromStored({ metadata, spec, ...same }: HorizontalPodAutoscaler): OlderAutoscaler {
  const { metrics: today = [] } = spec;
  const metrics = today.map(toV2beta1Metric);
  const isWhole = metrics.every((metric, index) => sameJson(toV2Metric(metric), today[index]));
  return {
    ...same,
    apiVersion: "autoscaling/v2beta1",
    metadata: isWhole
      ? metadata
      : { ...metadata, annotations: { ...metadata.annotations, [annotation]: JSON.stringify(today) } },
    spec: { ...spec, metrics: isWhole ? metrics : [] },
  };
}

export const olderAutoscalerResource: Resource<OlderAutoscaler> = defineVersion<
  OlderAutoscaler,
  HorizontalPodAutoscaler
>(autoscalerResource, {
  version: "v2beta1",
  schema: olderAutoscalerSchema,
  deprecated: { since: 22, removed: 25 },
  isHidden: true,
  toStored,
  fromStored,
});
