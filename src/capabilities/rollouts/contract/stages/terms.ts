/** The rollout settings from a workload's annotations and its RolloutPolicy. Pure. */

import type { IntOrString } from "#api/meta/int-or-string.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import {
  approvedAnnotation,
  autoRollbackAnnotation,
  pausedAnnotation,
  readBooleanAnnotation,
  rolloutPolicyName,
} from "../annotations.ts";
import { resolvePolicy } from "../gradual-policy.ts";
import type { RolloutHours } from "../hours.ts";
import { defaultDeadlineSeconds, type RolloutPolicy, type RolloutStage } from "../rollout-policy.ts";

export interface RolloutSettings {
  /** The policy's name, if that RolloutPolicy does not exist. No new version is rolled out until it exists. */
  readonly missingPolicy: string | undefined;
  readonly stages: readonly RolloutStage[];
  readonly maxUnavailable?: IntOrString | undefined;
  readonly hours: RolloutHours | undefined;
  readonly goesBack: boolean;
  readonly deadlineSeconds: number;
  readonly isPaused: boolean;
  readonly approved: string | undefined;
}

export interface RolloutWorkload extends Pick<ApiObject, "metadata"> {
  readonly spec: {
    readonly template?: unknown;
    readonly paused?: boolean | undefined;
    readonly progressDeadlineSeconds?: number;
  };
}

export const oneStage: readonly RolloutStage[] = [{ name: "all" }];

export function readRolloutSettings(
  workload: RolloutWorkload,
  findPolicy: (name: string) => RolloutPolicy | undefined,
): RolloutSettings {
  const name = rolloutPolicyName(workload);
  const policy = name === undefined ? undefined : resolvePolicy(name, findPolicy(name))?.spec;
  const { paused = false, progressDeadlineSeconds = defaultDeadlineSeconds } = workload.spec;
  const isAsked = readBooleanAnnotation(workload, autoRollbackAnnotation) === true;
  return {
    missingPolicy: policy === undefined ? name : undefined,
    stages: policy?.stages?.length ? policy.stages : oneStage,
    maxUnavailable: policy?.maxUnavailable,
    hours: policy?.hours,
    goesBack: isAsked || (policy !== undefined && policy.autoRollback !== false),
    deadlineSeconds:
      policy === undefined ? progressDeadlineSeconds : (policy.deadlineSeconds ?? defaultDeadlineSeconds),
    isPaused: paused || readBooleanAnnotation(workload, pausedAnnotation) === true,
    approved: workload.metadata.annotations?.[approvedAnnotation],
  };
}
