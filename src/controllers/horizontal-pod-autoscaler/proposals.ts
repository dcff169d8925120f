/** Computes the number of replicas that each metric asks for, and its entry in the status. */
import type { HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { MetricSpec, MetricStatus, MetricTarget, MetricValue } from "#api/kinds/autoscaling/metric.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { formatQuantity, quantityMilliValue } from "#api/meta/quantity.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { type PodValue, replicasForPodMetric, type TargetComparison } from "./replicas-by-pods.ts";
import { compareAverage, compareUtilization, type Requested } from "./target-comparison.ts";
import { isWithinTolerance, type Tolerance, toleranceOf } from "./tolerance.ts";

/** The reading of one metric. */
export type Reading =
  /** One value for each pod, by pod name. */
  | { readonly type: "pods"; readonly values: ReadonlyMap<string, PodValue> }
  | { readonly type: "total"; readonly milli: number }
  | { readonly type: "failed"; readonly why: string };

export type Proposal =
  | { readonly type: "made"; readonly replicas: number; readonly metric: string; readonly status: MetricStatus }
  | Failure;

/** A metric that could not be read. `reason` is for the condition and event; `subject` is a name like `cpu resource`. */
export interface Failure {
  readonly type: "failed";
  readonly reason: string;
  readonly subject: string;
  readonly why: string;
}

export interface Measurement {
  readonly autoscaler: HorizontalPodAutoscaler;
  /** The target's desired and observed numbers of replicas. */
  readonly scale: { readonly desired: number; readonly observed: number };
  readonly pods: readonly Pod[];
  readonly nowMs: number;
}

export function proposeReplicas(spec: MetricSpec, reading: Reading, measurement: Measurement): Proposal {
  const { type, resource, containerResource, pods, object, external } = spec;
  if (resource !== undefined) {
    const { name, target } = resource;
    const asked = { title: `${name} resource`, resource: name, target };
    const failure = { reason: "FailedGetResourceMetric", subject: `${name} resource` };
    return proposeForResourceMetric(asked, reading, measurement, failure, (current) => ({
      type,
      resource: { name, current },
    }));
  }
  if (containerResource !== undefined) {
    const { name, container, target } = containerResource;
    const asked = { title: `${name} container resource`, resource: name, container, target };
    const failure = { reason: "FailedGetContainerResourceMetric", subject: `${name} container` };
    return proposeForResourceMetric(asked, reading, measurement, failure, (current) => ({
      type,
      containerResource: { name, container, current },
    }));
  }
  if (pods !== undefined) {
    const { metric, target } = pods;
    const comparison = compareAverage(quantityMilliValue(target.averageValue ?? "0"));
    const found = computeReplicasFromPodValues(comparison, reading, measurement, false);
    if (found.type === "failed") return { ...found, reason: "FailedGetPodsMetric", subject: "pods" };
    const status = { type, pods: { metric, current: { averageValue: formatMilliQuantity(found.averageMilli) } } };
    return { type: "made", replicas: found.replicas, metric: `pods metric ${metric.name}`, status };
  }
  if (object !== undefined) {
    const { metric, describedObject, target } = object;
    const asked = { title: `${describedObject.kind} metric ${metric.name}`, target };
    const failure = { reason: "FailedGetObjectMetric", subject: "object" };
    return proposeForTotalMetric(asked, reading, measurement, failure, (current) => ({
      type,
      object: { metric, describedObject, current },
    }));
  }
  if (external !== undefined) {
    const { metric, target } = external;
    const asked = { title: `external metric ${metric.name}(${labelSelectorText(metric.selector)})`, target };
    const failure = { reason: "FailedGetExternalMetric", subject: `${metric.name} external` };
    return proposeForTotalMetric(asked, reading, measurement, failure, (current) => ({
      type,
      external: { metric, current },
    }));
  }
  return { type: "failed", reason: "InvalidMetricSourceType", subject: type, why: "the metric has no source" };
}

type FailureKind = Pick<Failure, "reason" | "subject">;

interface ResourceSubject extends Requested {
  readonly title: string;
  readonly target: MetricTarget;
}

function proposeForResourceMetric(
  { title, resource, container, target }: ResourceSubject,
  reading: Reading,
  measurement: Measurement,
  failure: FailureKind,
  statusOf: (current: MetricValue) => MetricStatus,
): Proposal {
  const { averageUtilization, averageValue } = target;
  const isCpu = resource === "cpu";
  if (averageValue !== undefined) {
    const found = computeReplicasFromPodValues(
      compareAverage(quantityMilliValue(averageValue)),
      reading,
      measurement,
      isCpu,
    );
    if (found.type === "failed") return { ...found, ...failure, why: `failed to get ${resource} usage: ${found.why}` };
    const status = statusOf({ averageValue: formatMilliQuantity(found.averageMilli) });
    return { type: "made", replicas: found.replicas, metric: title, status };
  }
  const comparison = compareUtilization(measurement.pods, { resource, container }, averageUtilization ?? 100);
  const found =
    typeof comparison === "string"
      ? ({ type: "failed", why: comparison } as const)
      : computeReplicasFromPodValues(comparison, reading, measurement, isCpu);
  if (found.type === "failed")
    return { ...found, ...failure, why: `failed to get ${resource} utilization: ${found.why}` };
  const current = { averageUtilization: found.percent, averageValue: formatMilliQuantity(found.averageMilli) };
  const metric = `${title} utilization (percentage of request)`;
  return { type: "made", replicas: found.replicas, metric, status: statusOf(current) };
}

type ByPods =
  | { readonly type: "found"; readonly replicas: number; readonly averageMilli: number; readonly percent?: number }
  | { readonly type: "failed"; readonly why: string };

function computeReplicasFromPodValues(
  comparison: TargetComparison,
  reading: Reading,
  measurement: Measurement,
  isCpu: boolean,
): ByPods {
  if (reading.type !== "pods") return { type: "failed", why: reading.type === "failed" ? reading.why : "no pods" };
  const { autoscaler, scale, pods, nowMs } = measurement;
  const tolerance = toleranceOf(autoscaler.spec.behavior);
  const { values } = reading;
  const found = replicasForPodMetric({ pods, values, isCpu, replicas: scale.desired, tolerance, nowMs }, comparison);
  if (found.type === "unknown") return { type: "failed", why: found.why };
  return { type: "found", replicas: found.replicas, ...found.measured };
}

/** Proposes replicas for a metric with one total value for all pods. Its target may be an average per pod. */
function proposeForTotalMetric(
  { title, target }: { readonly title: string; readonly target: MetricTarget },
  reading: Reading,
  { autoscaler, scale, pods }: Measurement,
  failure: FailureKind,
  statusOf: (current: MetricValue) => MetricStatus,
): Proposal {
  const failed = (why: string): Failure => ({ type: "failed", ...failure, why });
  if (reading.type !== "total")
    return failed(reading.type === "failed" ? reading.why : "the metric has no total value for all pods");
  const { milli } = reading;
  const tolerance = toleranceOf(autoscaler.spec.behavior);
  if (target.averageValue !== undefined) {
    const share = quantityMilliValue(target.averageValue);
    const isEnough = isWithinTolerance(milli / (share * scale.observed), tolerance);
    const replicas = isEnough ? scale.observed : Math.ceil(milli / share);
    const current = { averageValue: formatMilliQuantity(Math.ceil(milli / Math.max(1, scale.observed))) };
    return { type: "made", replicas, metric: title, status: statusOf(current) };
  }
  if (pods.length === 0) return failed("no pods returned by selector while calculating replica count");
  const ratio = milli / quantityMilliValue(target.value ?? "0");
  const replicas = replicasByRatio(ratio, scale.desired, pods, tolerance);
  return { type: "made", replicas, metric: title, status: statusOf({ value: formatMilliQuantity(milli) }) };
}

function replicasByRatio(ratio: number, desired: number, pods: readonly Pod[], tolerance: Tolerance): number {
  if (isWithinTolerance(ratio, tolerance)) return desired;
  const ready = pods.filter((pod) => pod.status.phase === "Running" && isPodReady(pod));
  return Math.ceil(ratio * ready.length);
}

function formatMilliQuantity(milli: number): string {
  return formatQuantity({ nano: BigInt(Math.round(milli)) * 1_000_000n, format: "decimal" });
}
