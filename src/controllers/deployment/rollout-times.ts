/** Tracks in memory when each rollout last made progress, and when its status was last written. */
import type { DeploymentStatus } from "#api/kinds/apps/deployment.ts";
import { sameJson } from "#lib/same-json.ts";
import type { DeploymentPlan } from "./plan.ts";

/** The minimum time between status updates that change only pod counts: each one writes to every voter's disk. */
const figuresEveryMs = 1000;

interface Rollout {
  readonly uid: string | undefined;
  movedMs: number;
  writtenMs: number;
}

/**
 * The timers of each Deployment's rollout. They are monotonic, because the clock of a board without a battery can jump
 * by years. A new leader starts from zero.
 */
export class RolloutTimes {
  readonly #rollouts = new Map<string, Rollout>();

  /** How long the rollout has made no progress. */
  stalledMs(key: string, uid: string | undefined, nowMs: number): number {
    const known = this.#rollouts.get(key);
    if (known !== undefined && known.uid === uid) return nowMs - known.movedMs;
    this.#rollouts.set(key, { uid, movedMs: nowMs, writtenMs: Number.NEGATIVE_INFINITY });
    return 0;
  }

  /** Returns how long to delay the status write; 0 unless only the pod counts of an unfinished rollout changed. */
  statusWaitMs(key: string, known: DeploymentStatus, plan: DeploymentPlan, nowMs: number): number {
    const rollout = this.#rollouts.get(key);
    if (rollout === undefined) return 0;
    if (plan.isMoving) rollout.movedMs = nowMs;
    if (sameJson(known, plan.status)) return 0;
    const waitMs = differsOnlyInPodCounts(known, plan.status)
      ? Math.max(0, rollout.writtenMs + figuresEveryMs - nowMs)
      : 0;
    if (waitMs === 0) rollout.writtenMs = nowMs;
    return waitMs;
  }

  forget(key: string): void {
    this.#rollouts.delete(key);
  }
}

/** Whether the status differs only in its numbers of pods. */
function differsOnlyInPodCounts(known: DeploymentStatus, next: DeploymentStatus): boolean {
  const isDone = next.unavailableReplicas === undefined && next.replicas === next.updatedReplicas;
  return (
    !isDone &&
    next.observedGeneration === known.observedGeneration &&
    sameJson(conditionStates(known), conditionStates(next))
  );
}

function conditionStates({ conditions = [] }: DeploymentStatus) {
  return conditions.map(({ type, status, reason }) => ({ type, status, reason }));
}
