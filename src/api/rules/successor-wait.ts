/** The condition of a workload whose old pods stay, because they are busy or their successors could not start yet. */
import { type ConditionStatus, findCondition, withCondition } from "../meta/condition.ts";

/** A workload's condition, present only while an old pod stays for its successor's sake. */
const successorCondition = "SuccessorReady";

/** In a dry run of a pod's creation, this query parameter names a pod that will have ended. Quotas leave it out. */
export const replacedPodParameter = "replacedPod";

/** The reasons that may need a person, each with its words for a verdict. */
const faults = {
  PodRefused: "its new pod would be refused",
  ValuesMissing: "its new pod lacks a Secret or a ConfigMap",
  Unschedulable: "no board would take its new pod",
  FetchFailed: "its new image cannot be fetched",
  FetchDelayed: "the download of its new image is delayed",
} as const;

export interface SuccessorWait {
  readonly reason: keyof typeof faults | "Fetching" | "BoardOffline" | "Asking" | "Busy";
  readonly message: string;
  /** Whether a DaemonSet's successor would pass on another board, so that the cause lies with this one. */
  readonly othersFit?: boolean;
}

interface Condition {
  type: string;
  status: ConditionStatus;
  lastTransitionTime?: string | undefined;
  reason?: string | undefined;
  message?: string | undefined;
}

export type KnownCondition = Readonly<Partial<Record<"type" | "reason" | "message", string | undefined>>>;

export interface SuccessorFault {
  readonly reason: string;
  readonly summary: string;
  readonly message: string;
}

export function isSuccessorFault({ reason }: SuccessorWait): boolean {
  return Object.hasOwn(faults, reason);
}

/** Returns the status with the condition for this wait, or without the condition. */
export function withSuccessorWait<Status extends { conditions?: Condition[] | undefined }>(
  status: Status,
  wait: SuccessorWait | undefined,
  now: string,
): Status {
  if (wait !== undefined) {
    const condition: Condition = {
      type: successorCondition,
      status: "False",
      reason: wait.reason,
      message: wait.message,
    };
    return { ...status, conditions: withCondition<Condition>(status.conditions, condition, now) };
  }
  if (findCondition(status.conditions, successorCondition) === undefined) return status;
  return { ...status, conditions: status.conditions?.filter(({ type }) => type !== successorCondition) };
}

export function findSuccessorWait(conditions: readonly KnownCondition[] | undefined): KnownCondition | undefined {
  return conditions?.find(({ type }) => type === successorCondition);
}

export function findSuccessorFault(conditions: readonly KnownCondition[] | undefined): SuccessorFault | undefined {
  const { reason = "", message = "" } = findSuccessorWait(conditions) ?? {};
  const summary = Object.entries(faults).find(([known]) => known === reason)?.[1];
  return summary === undefined ? undefined : { reason, summary, message };
}
