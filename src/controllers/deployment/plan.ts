/** Decides the next change of a Deployment's ReplicaSets. Pure: the same snapshot always yields the same plan. */

import type { Deployment, DeploymentStatus } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { revisionKey } from "#api/rules/deployment/names.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { shortestWaitMs } from "../earliest.ts";
import type { DeploymentGate } from "./deployment-gate.ts";
import { newReplicaSet } from "./new-replica-set.ts";
import { observeOldPods } from "./old-pods.ts";
import { computeProgress, isComplete } from "./progress.ts";
import { setsBeyondHistoryLimit, splitCurrentAndOldSets } from "./revisions.ts";
import { keepBusyPods, recreatedSizes, rollingSizes, waitingSizes } from "./rollout.ts";
import { isRescaled, rescaledSizes } from "./scaling.ts";
import { planReplicaSetChanges, type SetChange, withSizeAndAnnotations } from "./set-changes.ts";
import { isScaledToZero } from "./sizes.ts";
import { countPods, deploymentStatus } from "./status.ts";

export interface DeploymentSnapshot {
  readonly deployment: Deployment;
  /** ReplicaSets that this Deployment controls. */
  readonly sets: readonly ReplicaSet[];
  /** The pods of the ReplicaSets; needed only for the strategy `Recreate`. */
  readonly pods: readonly Pod[];
  readonly boardsAway: ReadonlySet<string>;
  /** How long the rollout has made no progress, by a monotonic clock. */
  readonly stalledMs: number;
  readonly nowMs: number;
  readonly gate?: DeploymentGate | undefined;
  /** Whether the old pods must stay, because their successors could not start yet. */
  readonly keepsOldPods?: boolean;
  /** Old pods that must stay, because their containers have not agreed to stop. */
  readonly busyPods?: readonly Pod[];
}

export interface DeploymentPlan {
  readonly create: ReplicaSet | undefined;
  readonly change: readonly SetChange[];
  readonly remove: readonly ReplicaSet[];
  readonly status: DeploymentStatus;
  /** The Deployment's current revision, if it has one. */
  readonly revision: string | undefined;
  readonly isMoving: boolean;
  /** Time until the progress deadline; undefined if none is running. */
  readonly deadlineInMs: number | undefined;
  /** Time until the next reconcile, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

export function planDeployment(snapshot: DeploymentSnapshot): DeploymentPlan {
  const { deployment, sets, nowMs, gate, keepsOldPods = false, busyPods = [] } = snapshot;
  const stalledMs = gate?.suspendsDeadline ? 0 : snapshot.stalledMs;
  const { paused: isPaused = false, strategy } = deployment.spec;
  const { current, old } = splitCurrentAndOldSets(deployment, sets);
  const isRolling = strategy.type === "RollingUpdate";
  // Scale the existing ReplicaSets first. The rollout continues once all of them record the new replica count.
  const standsStill = isPaused || (isRolling && isRescaled(deployment, sets));

  const oldPods = observeOldPods(podsOwnedBy(old, snapshot.pods), snapshot.boardsAway, nowMs);
  const isClear = isRolling || (!oldPods.mayRun && old.every(isScaledToZero));
  const draft = current ?? newReplicaSet(deployment);
  const rank = (set: ReplicaSet) => (gate?.emptiesFirst(set) ? 0 : 1);
  const inEmptyingOrder = old.toSorted((one, other) => rank(one) - rank(other));
  const wanted = standsStill
    ? rescaledSizes(deployment, current, old)
    : isRolling
      ? rollingSizes(deployment, draft, inEmptyingOrder)
      : recreatedSizes(deployment, draft, old, isClear);
  const allowed = keepsOldPods
    ? waitingSizes(deployment, draft, old)
    : (gate?.limit({ current: draft, old, sizes: wanted, isRescaling: isRescaled(deployment, sets) }) ?? wanted);
  const sizes = keepBusyPods(allowed, draft, busyPods);
  const isNew = current === undefined && !standsStill && (isClear || keepsOldPods);
  const create = isNew ? withSizeAndAnnotations(deployment, draft, old, sizes.get(draft) ?? 0) : undefined;
  const change = planReplicaSetChanges(
    deployment,
    current,
    new Map([...sizes].filter(([set]) => sets.includes(set))),
    standsStill,
  );

  const promoted = change.find(({ set }) => set === current)?.annotations[revisionKey];
  const figures = countPods(sets, current);
  const newSet = isNew ? "created" : promoted === undefined ? undefined : "found";
  const progress = computeProgress(deployment, { current: current ?? create, newSet, figures, stalledMs });
  const isSettled = isPaused || isComplete(deployment, figures);
  return {
    create,
    change,
    remove: isSettled
      ? setsBeyondHistoryLimit(deployment, old).filter((set) => !gate?.versions.has(templateVersion(set.spec.template)))
      : [],
    status: deploymentStatus(deployment, sizes, figures, progress, nowMs),
    revision: promoted ?? (create ?? current ?? deployment).metadata.annotations?.[revisionKey],
    isMoving: progress.isMoving,
    deadlineInMs: progress.deadlineInMs,
    recheckMs: shortestWaitMs([progress.deadlineInMs, oldPods.recheckMs]),
  };
}

function podsOwnedBy(sets: readonly ReplicaSet[], pods: readonly Pod[]): Pod[] {
  const uids = new Set(sets.map(({ metadata }) => metadata.uid));
  return pods.filter((pod) => uids.has(controllerOf(pod)?.uid));
}
