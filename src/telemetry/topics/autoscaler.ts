/** Summarizes a HorizontalPodAutoscaler for the topic of its workload. */
import { type HorizontalPodAutoscaler, targetsText } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { WorkloadTelemetry } from "#protocol/telemetry/workload-telemetry.ts";

export function autoscalerTelemetry(autoscaler: HorizontalPodAutoscaler): WorkloadTelemetry["autoscaler"] {
  const { metadata, spec, status } = autoscaler;
  const failure = status.conditions?.find(
    ({ type, status }) => ["AbleToScale", "ScalingActive"].includes(type) && status === "False",
  );
  return {
    name: metadata.name,
    min: spec.minReplicas,
    max: spec.maxReplicas,
    metrics: targetsText(autoscaler),
    ...(failure !== undefined && { reason: failure.message || failure.reason || failure.type }),
  };
}
