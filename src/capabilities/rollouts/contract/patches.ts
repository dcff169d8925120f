/** The merge patches with which users control a workload's rollout. */
import { approvedAnnotation, pausedAnnotation, seenAnnotation, undoneAnnotation } from "./annotations.ts";

/** Returns the patch that pauses or resumes a rollout. `resource` is a plural such as `deployments`. */
export function pausePatch(resource: string, isPaused: boolean): object {
  const metadata = { annotations: { [pausedAnnotation]: isPaused ? "true" : null } };
  if (resource !== "deployments") return { metadata };
  return { spec: { paused: isPaused }, ...(!isPaused && { metadata }) };
}

/** Returns the patch that marks the outcome of a rollout as seen. For a rollback, it ends the problem too. */
export function seenPatch({ result, id }: { readonly result: string; readonly id: string }): object {
  return { metadata: { annotations: result === "Undone" ? { [undoneAnnotation]: null } : { [seenAnnotation]: id } } };
}

/** Returns the patch that approves one stage of one version. `approval` comes from the workload's RolloutState. */
export function approvalPatch(approval: string): object {
  return { metadata: { annotations: { [approvedAnnotation]: approval } } };
}
