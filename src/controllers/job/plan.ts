/**
 * Decides the next step of a Job. Pure: the same snapshot always yields the same step, and none once everything is
 * done.
 */
import type { Job, JobStatus } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { sameJson } from "#lib/same-json.ts";
import { shortestWaitMs } from "../earliest.ts";
import { decideJobEnding, isJobFinished, msUntilDeadline } from "./ending.ts";
import { planPodChanges } from "./pod-changes.ts";
import type { NewPod } from "./pod-for-job.ts";
import { classifyEndedPods, nextStatus, podsCountedInStatus } from "./status.ts";
import { countJobPods, type JobSnapshot } from "./tally.ts";

export type JobStep =
  | { readonly type: "create"; readonly pods: readonly NewPod[] }
  /** Deletes running pods. Their finalizer stays until the Job's status has counted them. */
  | { readonly type: "end"; readonly pods: readonly Pod[] }
  /** Deletes surplus pods, without counting them as failed. */
  | { readonly type: "deleteUnneeded"; readonly pods: readonly Pod[] }
  | { readonly type: "record"; readonly status: JobStatus }
  /** Removes the finalizer from pods that the status has counted. */
  | { readonly type: "release"; readonly pods: readonly Pod[] }
  | { readonly type: "rest"; readonly recheckMs: number | undefined };

const rest: JobStep = { type: "rest", recheckMs: undefined };

export function planJob(snapshot: JobSnapshot): JobStep {
  const { job } = snapshot;
  if (isManagedElsewhere(job)) return rest;
  const tally = countJobPods(snapshot);
  // Only release the pods. If the Job is being deleted, the garbage collector deletes them and awaits their finalizers.
  if (isJobFinished(job) || job.metadata.deletionTimestamp !== undefined)
    return releasePodsOrWait(tally.tracked, undefined);

  const ending = decideJobEnding(tally);
  if (ending !== undefined && tally.active.length > 0) return { type: "end", pods: tally.active };
  const changes = ending === undefined ? planPodChanges(tally) : undefined;
  if (changes !== undefined && changes.unneeded.length > 0) return { type: "deleteUnneeded", pods: changes.unneeded };
  if (changes !== undefined && changes.create.length > 0) return { type: "create", pods: changes.create };

  const ended = classifyEndedPods(tally, ending);
  const status = nextStatus(tally, ending, ended);
  if (!sameJson(status, job.status)) return { type: "record", status };
  // Once the result is decided, set no timer: an expired deadline would fire again at once.
  const recheckMs =
    ending === undefined ? shortestWaitMs([changes?.waitMs, msUntilDeadline(job, snapshot.activeMs)]) : undefined;
  return releasePodsOrWait(podsCountedInStatus(job, ended), recheckMs);
}

/** Whether `managedBy` names another controller, which does not belong to the fleet. */
export function isManagedElsewhere({ spec: { managedBy } }: Job): boolean {
  return managedBy !== undefined && managedBy !== "kubernetes.io/job-controller";
}

function releasePodsOrWait(pods: readonly Pod[], recheckMs: number | undefined): JobStep {
  return pods.length > 0 ? { type: "release", pods } : { type: "rest", recheckMs };
}
