/** The conditions of an autoscaler, with Kubernetes' types, reasons and messages. */
import type { HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";

export interface Fact {
  readonly type: "AbleToScale" | "ScalingActive" | "ScalingLimited";
  readonly isTrue: boolean;
  readonly reason: string;
  readonly message: string;
}

type Status = HorizontalPodAutoscaler["status"];

/** Sets the conditions in `status`. Each replaces the existing condition of its type. */
export function withAutoscalerConditions(status: Status, facts: readonly Fact[], nowMs: number): Status {
  const now = formatTime(nowMs);
  let { conditions = [] } = status;
  for (const { type, isTrue, reason, message } of facts)
    conditions = withCondition(conditions, { type, status: isTrue ? "True" : "False", reason, message }, now);
  return { ...status, conditions };
}
