/** Validates HorizontalPodAutoscalers. */

import { compareQuantities } from "../../meta/quantity.ts";
import { type Cause, forbidden, invalid, markAsWarnings, required } from "../../validation/cause.ts";
import { validateChoice, validateEach, validateText } from "../../validation/checks.ts";
import { dnsLabel, pathSegment } from "../../validation/names.ts";
import type { AutoscalerSpec } from "./autoscaler-spec.ts";
import type { MetricSpec, MetricTarget } from "./metric.ts";
import { validateScalingBehavior } from "./scaling-behavior.ts";

export function validateAutoscaler({ spec }: { readonly spec: AutoscalerSpec }): Cause[] {
  const { minReplicas, maxReplicas, scaleTargetRef, metrics = [], behavior } = spec;
  const causes: Cause[] = [];
  if (minReplicas < 1) causes.push(invalid("spec.minReplicas", minReplicas, "must be greater than or equal to 1"));
  if (maxReplicas < 1) causes.push(invalid("spec.maxReplicas", maxReplicas, "must be greater than 0"));
  if (maxReplicas < minReplicas)
    causes.push(invalid("spec.maxReplicas", maxReplicas, "must be greater than or equal to `minReplicas`"));
  for (const field of ["kind", "name"] as const) {
    const wrong = pathSegment(scaleTargetRef[field]);
    if (wrong !== undefined) causes.push(invalid(`spec.scaleTargetRef.${field}`, scaleTargetRef[field], wrong));
  }
  for (const [index, metric] of metrics.entries()) causes.push(...validateMetric(metric, `spec.metrics[${index}]`));
  return [...causes, ...validateScalingBehavior(behavior, "spec.behavior")];
}

export function validateSubmittedAutoscaler({
  spec: { scaleTargetRef, metrics },
}: {
  readonly spec: AutoscalerSpec;
}): Cause[] {
  const { apiVersion = "", kind } = scaleTargetRef;
  const hasGroup = apiVersion.includes("/") || kind === "ReplicationController";
  const wrong = hasGroup
    ? []
    : [invalid("spec.scaleTargetRef.apiVersion", apiVersion, "apiVersion must specify API group")];
  return [
    ...(apiVersion === "" || apiVersion === "v1" ? markAsWarnings(wrong) : wrong),
    ...validateEach(metrics, "spec.metrics", ({ containerResource: source }, path) => [
      ...validateText(source?.container, dnsLabel, `${path}.containerResource.container`),
      ...validateChoice(source?.name, ["cpu", "memory"], `${path}.containerResource.name`),
    ]),
  ];
}

const sources = {
  Object: "object",
  Pods: "pods",
  Resource: "resource",
  ContainerResource: "containerResource",
  External: "external",
} as const;

function validateMetric(metric: MetricSpec, path: string): Cause[] {
  const named = sources[metric.type];
  const causes: Cause[] = [];
  for (const field of Object.values(sources))
    if (field !== named && metric[field] !== undefined)
      causes.push(forbidden(`${path}.${field}`, "must populate the given metric source only"));
  const source = metric[named];
  if (source === undefined)
    return [...causes, required(`${path}.${named}`, "must populate information for the given metric source")];
  const { target } = source;
  const at = `${path}.${named}.target`;
  if ((target.value ?? target.averageValue ?? target.averageUtilization) !== undefined)
    return [...causes, ...validateTarget(target, at)];
  // If the target has no value, Kubernetes' error names the field that is usual for this metric source.
  const usual = `${at}.${named === "resource" || named === "containerResource" ? "averageUtilization" : "averageValue"}`;
  const [missing = required(usual, "must set a target amount")] = validateTarget(target, at);
  return [...causes, { ...missing, reportedField: usual }];
}

function validateTarget({ type, value, averageValue, averageUtilization }: MetricTarget, path: string): Cause[] {
  const causes: Cause[] = [];
  if (averageUtilization !== undefined && averageUtilization < 1)
    causes.push(invalid(`${path}.averageUtilization`, averageUtilization, "must be greater than 0"));
  for (const [field, amount] of [
    ["value", value],
    ["averageValue", averageValue],
  ] as const)
    if (amount !== undefined && compareQuantities(amount, "0") <= 0)
      causes.push(invalid(`${path}.${field}`, amount, "must be positive"));
  if (type === "Utilization" && averageUtilization === undefined)
    causes.push(required(`${path}.averageUtilization`, "must specify a positive target utilization"));
  if (type === "Value" && value === undefined)
    causes.push(required(`${path}.value`, "must set a positive target value"));
  if (type === "AverageValue" && averageValue === undefined)
    causes.push(required(`${path}.averageValue`, "must set a positive target averageValue"));
  return causes;
}
