/** Tells an undo, which no container may delay, from an update. */
import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { revisionHistoryKey } from "#api/rules/deployment/names.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import type { UpdatedWorkload } from "#controllers/stop-checks.ts";
import type { RolloutReader } from "../stages/rollout-reader.ts";
import { daemonSetView, deploymentView, statefulSetView } from "../stages/views.ts";
import type { Revision, WorkloadView } from "../stages/workload.ts";

/** Whether the rollout has given up the pod's version, or the template has returned to an earlier one. */
export type IsUndone = (workload: UpdatedWorkload, pod: Pod) => boolean;

export function createUndoCheck({ informers }: ControllerContext, rollouts: RolloutReader): IsUndone {
  const stored = informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
  const sets = informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
  const withoutPods = { nodes: new Map(), podsOf: () => [] };

  function viewOf(workload: UpdatedWorkload): WorkloadView {
    const { uid = "" } = workload.metadata;
    if (workload.kind === "Deployment") return deploymentView(workload, sets.get(uid), withoutPods);
    if (workload.kind === "DaemonSet") return daemonSetView(workload, stored.get(uid), withoutPods);
    return statefulSetView(workload, stored.get(uid), withoutPods);
  }

  return (workload, pod) => {
    const { version, revisions, versionOf } = viewOf(workload);
    const own = versionOf(pod);
    if (own === undefined) return false;
    const limits = rollouts.limitsFor(workload, () => version);
    const member = workload.kind === "DaemonSet" ? (pod.spec.nodeName ?? "") : pod.metadata.name;
    if (limits !== undefined && limits !== "pending" && limits.isGivenUp(member, own)) return true;
    const [current, running] = [version, own].map((wanted) => revisions.find((each) => each.version === wanted));
    return current !== undefined && running !== undefined && firstNumberOf(current) < firstNumberOf(running);
  };
}

/** A revision gets a new number each time that the template returns to it. */
function firstNumberOf({ number, object }: Revision): number {
  const earlier = object.metadata.annotations?.[revisionHistoryKey]?.split(",").map(Number) ?? [];
  return Math.min(number, ...earlier.filter((each) => each > 0));
}
