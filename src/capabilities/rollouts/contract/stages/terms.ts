/** The rollout settings from a workload's annotations and its RolloutPolicy. Pure. */

import type { ApiObject } from "../../../../api/meta/object-meta.ts";
import { approvedAnnotation, autoRollbackAnnotation, flagOf, pausedAnnotation, policyNameOf } from "../annotations.ts";
import type { RolloutHours } from "../hours.ts";
import { defaultDeadlineSeconds, type RolloutPolicy, type RolloutStage } from "../rollout-policy.ts";

export interface Terms {
  /** The name of a policy that does not exist. No new version begins until it does. */
  readonly missingPolicy: string | undefined;
  readonly stages: readonly RolloutStage[];
  readonly hours: RolloutHours | undefined;
  readonly goesBack: boolean;
  readonly deadlineSeconds: number;
  readonly isPaused: boolean;
  readonly approved: string | undefined;
}

export interface Governed extends Pick<ApiObject, "metadata"> {
  readonly spec: {
    readonly template: unknown;
    readonly paused?: boolean | undefined;
    readonly progressDeadlineSeconds?: number;
  };
}

export const oneStage: readonly RolloutStage[] = [{ name: "all" }];

export function termsOf(workload: Governed, findPolicy: (name: string) => RolloutPolicy | undefined): Terms {
  const name = policyNameOf(workload);
  const policy = name === undefined ? undefined : findPolicy(name)?.spec;
  const { paused = false, progressDeadlineSeconds = defaultDeadlineSeconds } = workload.spec;
  const isAsked = flagOf(workload, autoRollbackAnnotation) === true;
  return {
    missingPolicy: policy === undefined ? name : undefined,
    stages: policy?.stages?.length ? policy.stages : oneStage,
    hours: policy?.hours,
    goesBack: isAsked || (policy !== undefined && policy.autoRollback !== false),
    deadlineSeconds:
      policy === undefined ? progressDeadlineSeconds : (policy.deadlineSeconds ?? defaultDeadlineSeconds),
    isPaused: paused || flagOf(workload, pausedAnnotation) === true,
    approved: workload.metadata.annotations?.[approvedAnnotation],
  };
}
