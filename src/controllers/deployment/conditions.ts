/** Conditions of a Deployment's status, with the reasons and messages of Kubernetes. */
import type { Deployment, DeploymentStatus } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { findCondition } from "#api/meta/condition.ts";
import { rolloutLimits } from "./limits.ts";

export type DeploymentCondition = NonNullable<DeploymentStatus["conditions"]>[number];

/** A condition without its timestamps. */
export type Fact = Pick<DeploymentCondition, "type" | "status" | "reason" | "message">;

export function availableCondition(deployment: Deployment, availableReplicas: number): Fact {
  return availableReplicas >= rolloutLimits(deployment).minAvailable
    ? {
        type: "Available",
        status: "True",
        reason: "MinimumReplicasAvailable",
        message: "Deployment has minimum availability.",
      }
    : {
        type: "Available",
        status: "False",
        reason: "MinimumReplicasUnavailable",
        message: "Deployment does not have minimum availability.",
      };
}

/**
 * The condition that reports why pods could not be created or deleted, taken from the first ReplicaSet that has it.
 */
export function findReplicaFailure(sets: readonly ReplicaSet[]): Fact | undefined {
  for (const { status } of sets) {
    const failure = findCondition(status.conditions, "ReplicaFailure");
    if (failure !== undefined) {
      const { type, status: value, reason, message } = failure;
      return { type, status: value, reason, message };
    }
  }
  return undefined;
}

/** Adds timestamps to a condition. Returns `known` unchanged if status, reason and message are the same. */
export function withTimestamps(known: DeploymentCondition | undefined, fact: Fact, now: string): DeploymentCondition {
  const { type, status, reason, message } = fact;
  if (known?.status === status && known.reason === reason && known.message === message) return known;
  const lastTransitionTime = known?.status === status ? (known.lastTransitionTime ?? now) : now;
  return { type, status, reason, message, lastUpdateTime: now, lastTransitionTime };
}
