/** The reasons for failed steps, in statuses and in events. */
import { withDiskRemedy } from "#lib/disk-faults.ts";
import type { Problem } from "./container-status.ts";
import type { PodStep } from "./plan.ts";
import { MissingPathError, StepError } from "./step-error.ts";

/** Converts a step's error to a problem for the pod's status. For events, see `eventReason`. */
export function stepProblem(step: PodStep, thrown: unknown): Problem {
  return {
    reason: thrown instanceof StepError ? thrown.reason : failureReasons[step.type],
    message: withDiskRemedy(thrown),
    ...(thrown instanceof StepError && thrown.needs),
    ...(thrown instanceof MissingPathError && { missingPath: thrown.path }),
  };
}

export function eventReason({ reason }: Problem): string {
  return eventReasons[reason] ?? reason;
}

export function isTeardown({ type }: PodStep): boolean {
  return type === "stop" || type === "remove" || type === "removeSandbox" || type === "removeFiles";
}

/** The default reason of each step, for errors without one. */
const failureReasons: Readonly<Record<PodStep["type"], string>> = {
  prepareFiles: "FailedMount",
  createSandbox: "FailedCreatePodSandBox",
  attachNetwork: "NetworkNotReady",
  startContainer: "CreateContainerError",
  resize: "ResizeError",
  stop: "FailedKillPod",
  remove: "FailedKillPod",
  removeSandbox: "FailedKillPod",
  removeFiles: "FailedKillPod",
};

/** Maps status reasons to event reasons. Events name the failed action, and statuses name the resulting state. */
const eventReasons: Readonly<Record<string, string>> = {
  CreateContainerConfigError: "Failed",
  CreateContainerError: "Failed",
  RunContainerError: "Failed",
  ErrImagePull: "Failed",
  ErrImageNeverPull: "ErrImageNeverPull",
  InvalidImageName: "InspectFailed",
  PostStartHookError: "FailedPostStartHook",
};
