/** Which old pods a Deployment's next step stops, if some of them must stay because they are busy. Pure. */
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { PlannedStops } from "../stop-checks.ts";
import type { DeploymentPlan, DeploymentSnapshot } from "./plan.ts";
import { splitCurrentAndOldSets } from "./revisions.ts";
import { isRescaled } from "./scaling.ts";

/**
 * All pods of an old set that shrinks are due, and as many are chosen as the set loses. `Recreate` stops all or none.
 * `sortPods` has the order in which the set would delete its pods.
 */
export function listPlannedStops(
  { deployment, sets }: DeploymentSnapshot,
  { change }: DeploymentPlan,
  pods: readonly Pod[],
  sortPods: (set: ReplicaSet, pods: readonly Pod[]) => readonly Pod[],
): PlannedStops {
  const { replicas, strategy } = deployment.spec;
  const isRolling = strategy.type === "RollingUpdate";
  if (replicas === 0 || (isRolling && isRescaled(deployment, sets))) return { pods, due: [] };
  const shrinking = splitCurrentAndOldSets(deployment, sets).old.flatMap((set) => {
    const own = pods.filter((pod) => controllerOf(pod)?.uid === set.metadata.uid && isPodActive(pod));
    const surplus = own.length - (change.find((each) => each.set === set)?.replicas ?? set.spec.replicas);
    return surplus > 0 ? [{ set, own, surplus }] : [];
  });
  const due = shrinking.flatMap(({ own }) => own);
  return {
    pods,
    due,
    isChosen(pod, staying) {
      if (!isRolling) return !due.some((each) => staying.has(each));
      return shrinking.some(({ set, own, surplus }) =>
        sortPods(set, own)
          .filter((each) => !staying.has(each))
          .slice(0, surplus)
          .includes(pod),
      );
    },
  };
}
