import type { z } from "zod";
import { type Column, defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { autoscalerSpecSchema, autoscalerStatusSchema } from "./autoscaler-spec.ts";
import type { MetricSpec, MetricStatus, MetricTarget, MetricValue } from "./metric.ts";
import { validateAutoscaler, validateSubmittedAutoscaler } from "./validate-autoscaler.ts";

const prefix = definitionPrefix.autoscaling;
const autoscalerSchema = define(
  `${prefix}.HorizontalPodAutoscaler`,
  "Gives a workload more or fewer pods, as it needs them.",
  {
    ...typeMeta("autoscaling/v2", "HorizontalPodAutoscaler"),
    metadata: objectMetaSchema,
    spec: autoscalerSpecSchema,
    status: autoscalerStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type HorizontalPodAutoscaler = z.infer<typeof autoscalerSchema>;

const autoscalerColumns: readonly Column<HorizontalPodAutoscaler>[] = [
  nameColumn,
  {
    name: "Reference",
    description: "The workload.",
    cell: ({ spec }) => `${spec.scaleTargetRef.kind}/${spec.scaleTargetRef.name}`,
  },
  { name: "Targets", description: "The current and target values of the metrics.", cell: targetsText },
  { name: "MinPods", description: "The fewest pods.", cell: ({ spec }) => `${spec.minReplicas}` },
  { name: "MaxPods", description: "The most pods.", cell: ({ spec }) => spec.maxReplicas },
  { name: "Replicas", description: "How many there are.", cell: ({ status }) => status.currentReplicas ?? 0 },
  ageColumn,
];

const shownMax = 2;

/** Formats the first metrics like `cpu: 12%/80%`, followed by the number of remaining ones. */
export function targetsText({
  spec: { metrics = [] },
  status: { currentMetrics = [] },
}: HorizontalPodAutoscaler): string {
  if (metrics.length === 0) return "<none>";
  const shown = metrics.slice(0, shownMax).map((metric, index) => metricText(metric, currentMetrics[index]));
  const rest = metrics.length - shown.length;
  return `${shown.join(", ")}${rest > 0 ? ` + ${rest} more...` : ""}`;
}

function metricText(spec: MetricSpec, status: MetricStatus | undefined): string {
  switch (spec.type) {
    case "Resource":
      return `${spec.resource?.name}: ${formatUtilization(spec.resource?.target, status?.resource?.current)}`;
    case "ContainerResource":
      return `${spec.containerResource?.name}: ${formatUtilization(spec.containerResource?.target, status?.containerResource?.current)}`;
    case "Pods":
      return formatMetricValue(spec.pods?.target, status?.pods?.current);
    case "Object":
      return `${formatMetricValue(spec.object?.target, status?.object?.current)}${averageSuffix(spec.object?.target)}`;
    case "External":
      return `${formatMetricValue(spec.external?.target, status?.external?.current)}${averageSuffix(spec.external?.target)}`;
  }
}

/** Returns " (avg)" if the target is an average per pod rather than a total. */
function averageSuffix(target: MetricTarget | undefined): string {
  return target?.averageValue === undefined ? "" : " (avg)";
}

function formatUtilization(target: MetricTarget | undefined, current: MetricValue | undefined): string {
  if (target?.averageUtilization === undefined) return formatMetricValue(target, current);
  const now = current?.averageUtilization;
  return `${now === undefined ? "<unknown>" : `${now}%`}/${target.averageUtilization}%`;
}

function formatMetricValue(target: MetricTarget | undefined, current: MetricValue | undefined): string {
  const isAverage = target?.averageValue !== undefined;
  const now = (isAverage ? current?.averageValue : current?.value) ?? "<unknown>";
  return `${now}/${isAverage ? target.averageValue : (target?.value ?? "<auto>")}`;
}

export const autoscalerResource: Resource<HorizontalPodAutoscaler> = defineResource<HorizontalPodAutoscaler>({
  group: "autoscaling",
  version: "v2",
  kind: "HorizontalPodAutoscaler",
  plural: "horizontalpodautoscalers",
  shortNames: ["hpa"],
  categories: ["all"],
  namespaced: true,
  schema: autoscalerSchema,
  columns: autoscalerColumns,
  desired: ({ spec }) => spec,
  initialStatus: () => ({ desiredReplicas: 0 }),
  validate: validateAutoscaler,
  validateSubmitted: validateSubmittedAutoscaler,
});
