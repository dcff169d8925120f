/** Computes a Deployment's status: its numbers of pods and its conditions. */
import type { Deployment, DeploymentStatus } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import {
  availableCondition,
  type DeploymentCondition,
  type Fact,
  findReplicaFailure,
  withTimestamps,
} from "./conditions.ts";
import type { Figures, Progress } from "./progress.ts";
import { type Sizes, sum } from "./sizes.ts";

/** Conditions of other types belong to other controllers, and are kept. */
const ownConditionTypes = ["Available", "Progressing", "ReplicaFailure"];

export function countPods(sets: readonly ReplicaSet[], current: ReplicaSet | undefined): Figures {
  return {
    replicas: sum(sets.map(({ status }) => status.replicas)),
    updatedReplicas: current?.status.replicas ?? 0,
    readyReplicas: sum(sets.map(({ status }) => status.readyReplicas ?? 0)),
    availableReplicas: sum(sets.map(({ status }) => status.availableReplicas ?? 0)),
  };
}

/** Computes the status, omitting counts that are 0. `sizes` are the ReplicaSets' planned sizes. */
export function deploymentStatus(
  deployment: Deployment,
  sizes: Sizes,
  figures: Figures,
  progress: Progress,
  nowMs: number,
): DeploymentStatus {
  const sets = Array.from(sizes.keys());
  const counts = {
    ...figures,
    unavailableReplicas: Math.max(0, sum(sizes.values()) - figures.availableReplicas),
    terminatingReplicas: sum(sets.map(({ status }) => status.terminatingReplicas ?? 0)),
    collisionCount: deployment.status.collisionCount ?? 0,
  };
  const facts = [
    availableCondition(deployment, figures.availableReplicas),
    progress.fact,
    findReplicaFailure(sets.reverse()),
  ];
  const foreign = (deployment.status.conditions ?? []).filter(({ type }) => !ownConditionTypes.includes(type));
  return {
    observedGeneration: deployment.metadata.generation ?? 0,
    ...Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0)),
    conditions: [...buildConditions(deployment, facts, progress.isMoving, nowMs), ...foreign],
  };
}

/** The status after the ReplicaSet `name` could not be created. */
export function statusAfterFailedCreation(
  deployment: Deployment,
  name: string,
  why: string,
  nowMs: number,
): DeploymentStatus {
  const message = `Failed to create new replica set "${name}": ${why}`;
  const fact: Fact = { type: "Progressing", status: "False", reason: "ReplicaSetCreateError", message };
  const others = (deployment.status.conditions ?? []).filter(({ type }) => type !== fact.type);
  return {
    ...deployment.status,
    observedGeneration: deployment.metadata.generation ?? 0,
    conditions: buildConditions(deployment, [...others, fact], false, nowMs),
  };
}

function buildConditions(
  { status }: Deployment,
  facts: readonly (Fact | undefined)[],
  isMoving: boolean,
  nowMs: number,
): DeploymentCondition[] {
  const now = formatTime(nowMs);
  return facts.flatMap((fact) => {
    if (fact === undefined) return [];
    const condition = withTimestamps(findCondition(status.conditions, fact.type), fact, now);
    return isMoving && fact.type === "Progressing" ? { ...condition, lastUpdateTime: now } : condition;
  });
}
