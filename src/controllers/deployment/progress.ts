/** Computes the condition `Progressing`: whether a rollout makes progress. */
import type { Deployment, DeploymentStatus } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { Fact } from "./conditions.ts";

/** The value of `progressDeadlineSeconds` that means no deadline. */
const int32Max = 2 ** 31 - 1;

/** The pod counts in a Deployment's status. */
export interface Figures {
  readonly replicas: number;
  readonly updatedReplicas: number;
  readonly readyReplicas: number;
  readonly availableReplicas: number;
}

export interface Step {
  /** The ReplicaSet with the Deployment's current template, including one that this plan creates. */
  readonly current: ReplicaSet | undefined;
  readonly newSet: "created" | "found" | undefined;
  readonly figures: Figures;
  /** How long there has been no progress, by a monotonic clock. */
  readonly stalledMs: number;
}

export interface Progress {
  /** The `Progressing` condition; undefined if the Deployment has no deadline. */
  readonly fact: Fact | undefined;
  /** Whether there has been progress since the status was written: then the deadline starts again. */
  readonly isMoving: boolean;
  /** Time until the progress deadline; undefined if none is running. */
  readonly deadlineInMs: number | undefined;
}

export function computeProgress(deployment: Deployment, step: Step): Progress {
  const { progressDeadlineSeconds, paused } = deployment.spec;
  const { current, newSet, figures, stalledMs } = step;
  const known = findCondition(deployment.status.conditions, "Progressing");
  const rest = (fact: Fact | undefined): Progress => ({ fact, isMoving: false, deadlineInMs: undefined });
  const name =
    current === undefined ? `Deployment "${deployment.metadata.name}"` : `ReplicaSet "${current.metadata.name}"`;
  if (progressDeadlineSeconds === int32Max) return rest(undefined);
  if (paused === true)
    return rest(
      known?.reason === "ProgressDeadlineExceeded"
        ? known
        : unknownProgressCondition("DeploymentPaused", "Deployment is paused"),
    );
  // Scaling after a completed rollout does not restart the progress deadline.
  const isRolledOut = known?.reason === "NewReplicaSetAvailable" && figures.replicas === figures.updatedReplicas;
  if (isRolledOut && newSet === undefined) return rest(known);
  if (isComplete(deployment, figures))
    return rest(progressingCondition("NewReplicaSetAvailable", `${name} has successfully progressed.`));

  const deadlineMs = progressDeadlineSeconds * 1000;
  const move = (fact: Fact): Progress => ({ fact, isMoving: true, deadlineInMs: deadlineMs });
  if (newSet === "created")
    return move(progressingCondition("NewReplicaSetCreated", `Created new replica set "${current?.metadata.name}"`));
  if (newSet === "found" || (known === undefined && current !== undefined))
    return move(progressingCondition("FoundNewReplicaSet", `Found new replica set "${current?.metadata.name}"`));
  if (hasProgressed(deployment.status, figures))
    return move(progressingCondition("ReplicaSetUpdated", `${name} is progressing.`));
  if (known?.reason === "DeploymentPaused")
    return move(unknownProgressCondition("DeploymentResumed", "Deployment is resumed"));
  if (known?.reason === "ProgressDeadlineExceeded") return rest(known);
  if (stalledMs < deadlineMs) return { fact: known, isMoving: false, deadlineInMs: deadlineMs - stalledMs };
  return rest({
    ...progressingCondition("ProgressDeadlineExceeded", `${name} has timed out progressing.`),
    status: "False",
  });
}

/** Whether all pods are of the current template and available, and no others are left. */
export function isComplete({ spec }: Deployment, figures: Figures): boolean {
  return [figures.updatedReplicas, figures.replicas, figures.availableReplicas].every((pods) => pods === spec.replicas);
}

function hasProgressed(before: DeploymentStatus, now: Figures): boolean {
  const { replicas = 0, updatedReplicas = 0, readyReplicas = 0, availableReplicas = 0 } = before;
  return (
    now.updatedReplicas > updatedReplicas ||
    now.replicas - now.updatedReplicas < replicas - updatedReplicas ||
    now.readyReplicas > readyReplicas ||
    now.availableReplicas > availableReplicas
  );
}

function progressingCondition(reason: string, message: string): Fact {
  return { type: "Progressing", status: "True", reason, message };
}

function unknownProgressCondition(reason: string, message: string): Fact {
  return { type: "Progressing", status: "Unknown", reason, message };
}
