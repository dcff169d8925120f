/** Decides which pods a Job adopts and which it releases. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Claim, planOwnerChanges } from "../claims.ts";
import { isJobFinished } from "./ending.ts";
import { trackingFinalizer } from "./job-pod.ts";
import { isManagedElsewhere } from "./plan.ts";

/** Plans which pods the Job adopts and releases. Finished pods keep their owner, as they may already be counted. */
export function planJobAdoption(job: Job, owned: readonly Pod[], orphans: readonly Pod[]): readonly Claim<Pod>[] {
  if (isJobFinished(job) || isManagedElsewhere(job)) return [];
  const matches = ({ metadata }: Pod) => matchesLabelSelector(job.spec.selector, metadata.labels);
  return planOwnerChanges(job, owned.filter(isPodActive), orphans.filter(isPodActive), matches).map((claim) => {
    const others = (claim.object.metadata.finalizers ?? []).filter((one) => one !== trackingFinalizer);
    const isOurs = claim.ownerReferences.some(({ uid }) => uid === job.metadata.uid);
    return { ...claim, finalizers: isOurs ? [...others, trackingFinalizer] : others };
  });
}
