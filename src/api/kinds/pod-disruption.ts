/** Distinguishes pods that the fleet or their board terminated from pods that failed by themselves. */
import { findCondition, isConditionTrue } from "../meta/condition.ts";
import type { Pod } from "./pod.ts";
import type { PodCondition } from "./pod-status.ts";

const disruptionTarget = "DisruptionTarget";

/** Bramble's own reason for a pod's condition or a container's end that a restart of the board has caused. */
export const boardRestarted = "BoardRestarted";

/** The condition reason for a pod that its board evicted. */
export const endedByBoard = "TerminationByKubelet";

/** The reason why a pod was ended, in Kubernetes' words. */
type DisruptionReason =
  | typeof boardRestarted
  | typeof endedByBoard
  | "DeletionByDeviceController"
  | "DeletionByPodGC"
  | "DeletionByTaintManager"
  | "EvictionByEvictionAPI"
  | "PreemptionByScheduler";

export function disruptionCondition(reason: DisruptionReason, message: string): PodCondition {
  return { type: disruptionTarget, status: "True", reason, message };
}

export function isDisrupted({ status }: Pick<Pod, "status">): boolean {
  return isConditionTrue(status.conditions, disruptionTarget);
}

/** A pod's condition: how many of its container restarts were caused by restarts of the board, or ordered by a user. */
const boardRestarts = "bramble.io/BoardRestarts";

/** Builds the condition that counts container restarts caused by board restarts. Returns undefined for 0. */
export function boardRestartsCondition(count: number): PodCondition | undefined {
  if (count === 0) return undefined;
  const message = `${count} container restarts were caused by restarts of the board, or ordered by a user`;
  return { type: boardRestarts, status: "True", reason: boardRestarted, message };
}

/** Reads the restart count from the condition that `boardRestartsCondition` builds. */
export function boardRestartsOf({ status }: Pick<Pod, "status">): number {
  const text = findCondition(status.conditions, boardRestarts)?.message ?? "";
  return Number(/^\d{1,9}/.exec(text)?.[0] ?? 0);
}

/** The reason in the state of a container that `bramble compose stop` or `restart` has ended. */
export const stoppedByOrder = "Stopped";

/** A pod has this condition, with the status `False`, once a container that should last has been replaced by a new one. */
export const containersKeptCondition = "bramble.io/ContainersKept";
