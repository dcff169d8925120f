/**
 * Keeps small changes of measured values out of the status, because every write wears out the flash memory of all
 * voters.
 */
import type { HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { MetricSpec, MetricStatus } from "#api/kinds/autoscaling/metric.ts";
import { quantityMilliValue } from "#api/meta/quantity.ts";

/** The change, as a share of the target, above which a value is written. It is half of the default tolerance. */
const shareWorthWriting = 0.05;

/** Returns the new status, but keeps the old metric values unless one has changed by more than 5% of its target. */
export function withoutSmallChanges(
  { metadata, spec, status }: HorizontalPodAutoscaler,
  next: HorizontalPodAutoscaler["status"],
): HorizontalPodAutoscaler["status"] {
  const { metrics = [] } = spec;
  const { currentMetrics: stored = [], observedGeneration } = status;
  const { currentMetrics: measured = [] } = next;
  const isComparable = [stored, measured].every(({ length }) => length === metrics.length);
  if (!isComparable || observedGeneration !== metadata.generation) return next;
  const isSteady = metrics.every(
    (metric, index) =>
      Math.abs(fractionOfTarget(metric, measured[index]) - fractionOfTarget(metric, stored[index])) <=
      shareWorthWriting,
  );
  return isSteady ? { ...next, currentMetrics: stored } : next;
}

function fractionOfTarget(metric: MetricSpec, figure: MetricStatus | undefined): number {
  const { averageUtilization, averageValue, value = "0" } = metricTarget(metric) ?? {};
  const current = figure && currentMetricValue(figure);
  if (averageUtilization !== undefined) return (current?.averageUtilization ?? 0) / averageUtilization;
  const [now, target] = averageValue === undefined ? [current?.value, value] : [current?.averageValue, averageValue];
  return quantityMilliValue(now ?? "0") / quantityMilliValue(target);
}

function metricTarget({ resource, containerResource, pods, object, external }: MetricSpec) {
  return (resource ?? containerResource ?? pods ?? object ?? external)?.target;
}

function currentMetricValue({ resource, containerResource, pods, object, external }: MetricStatus) {
  return (resource ?? containerResource ?? pods ?? object ?? external)?.current;
}
