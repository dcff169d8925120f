/** The merge patches with which users control a workload's rollout. */
import { approvedAnnotation, pausedAnnotation } from "./annotations.ts";

/** Returns the patch that pauses or resumes a rollout. `resource` is a plural such as `deployments`. */
export function pausePatch(resource: string, isPaused: boolean): object {
  const metadata = { annotations: { [pausedAnnotation]: isPaused ? "true" : null } };
  if (resource !== "deployments") return { metadata };
  return { spec: { paused: isPaused }, ...(!isPaused && { metadata }) };
}

/** Returns the patch that approves one stage of one version. `approval` comes from the workload's RolloutState. */
export function approvalPatch(approval: string): object {
  return { metadata: { annotations: { [approvedAnnotation]: approval } } };
}
