/** Summarizes the Standbys of a workload's pods in the workload's conditions. Pure. */
import { type ConditionStatus, findCondition, withCondition } from "#api/meta/condition.ts";
import { type Standby, type Takeover, unknownReason } from "../../contract/standby.ts";

/** True while every pod of the workload has a standby that could take over. */
export const standbyReadyCondition = "StandbyReady";
/** Describes the latest takeover. It outlasts the events and the pod. */
const tookOverCondition = "StandbyTookOver";

export interface WorkloadCondition {
  type: string;
  status: ConditionStatus;
  lastTransitionTime?: string | undefined;
  reason?: string | undefined;
  message?: string | undefined;
}

export function isStandbyCondition({ type }: WorkloadCondition): boolean {
  return type === standbyReadyCondition || type === tookOverCondition;
}

export function withStandbyConditions(
  known: readonly WorkloadCondition[],
  orders: readonly Standby[],
  now: string,
): WorkloadCondition[] {
  const sorted = orders.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  let conditions = withCondition(known, { type: standbyReadyCondition, ...summarizeReadiness(sorted) }, now);
  for (const { metadata, status } of sorted) {
    const { lastTakeover } = status;
    const shownTime = findCondition(conditions, tookOverCondition)?.lastTransitionTime ?? "";
    if (lastTakeover === undefined || lastTakeover.adoptedTime <= shownTime) continue;
    const message = describeTakeover(metadata.name, lastTakeover);
    const others = conditions.filter(({ type }) => type !== tookOverCondition);
    const condition = { type: tookOverCondition, status: "True", reason: "Adopted", message } as const;
    conditions = withCondition(others, condition, lastTakeover.adoptedTime);
  }
  return conditions;
}

export function describeTakeover(pod: string, { from, to, time }: Takeover): string {
  return `${to} took the pod ${pod} over from ${from}${time === undefined ? "" : ` at ${time}`}`;
}

function summarizeReadiness(orders: readonly Standby[]): Omit<WorkloadCondition, "type"> {
  if (orders.length === 0) return { status: "Unknown", reason: "NoPods", message: "no pod is bound to a board" };
  const lacking = orders.filter(({ status }) => status.ready !== true);
  const first = lacking.find(({ status }) => status.reason !== unknownReason) ?? lacking[0];
  if (first === undefined) return { status: "True", reason: "Ready", message: "every pod has a standby that is ready" };
  const { reason, message } = first.status;
  const others = lacking.length > 1 ? ` (and ${lacking.length - 1} more)` : "";
  return {
    status: reason === unknownReason ? "Unknown" : "False",
    reason,
    message: `pod ${first.metadata.name}${others}: ${message}`,
  };
}
